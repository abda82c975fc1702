#!/usr/bin/env bash
# Starts PostgreSQL in a container. On an empty volume it first creates the database, and loads the scripts in
# /docker-entrypoint-initdb.d through a temporary server that other machines cannot reach.
set -Eeuo pipefail
shopt -s nullglob

[[ $1 != -* ]] || set -- postgres "$@"
[[ $1 == postgres ]] || exec "$@"

if (($(id -u) == 0)); then
	mkdir -p "$PGDATA" /var/run/postgresql
	chmod 700 "$PGDATA"
	chmod 3775 /var/run/postgresql
	find "$PGDATA" /var/run/postgresql -not -user postgres -exec chown postgres: {} +
	exec setpriv --reuid postgres --regid postgres --init-groups "$0" "$@"
fi

if [[ ! -s $PGDATA/PG_VERSION ]]; then
	getent passwd "$(id -u)" >/dev/null
	role=${POSTGRES_USER:-postgres}
	database=${POSTGRES_DB:-$role}
	initdb -U "$role" --pwfile <(echo "${POSTGRES_PASSWORD:?}")
	echo "host all all all $("$@" -C password_encryption)" >>"$PGDATA/pg_hba.conf"
	echo "listen_addresses = '*'" >>"$PGDATA/postgresql.conf"
	sync "$PGDATA"/*.conf

	pg_ctl start --wait --options "-c listen_addresses="
	sql=(psql -XAt -v ON_ERROR_STOP=on -U "$role")
	[[ $database == postgres ]] || "${sql[@]}" -v name="$database" postgres <<<'create database :"name"'
	for script in /docker-entrypoint-initdb.d/*.sql; do
		"${sql[@]}" -f "$script" "$database"
	done
	pg_ctl stop --wait --mode fast
	echo initialized
fi
exec "$@"

# The steps of the setup: setup.sh FUNCTION ARGUMENTS. A step prints only its errors.
set -e
PATH=$PATH:/usr/local/pgsql/bin
for directory in /usr/pgsql-*/bin; do PATH=$PATH:$directory; done
log=/dev/shm/setup.log

# create_cluster ADVICE. Small WAL segments make runs cheaper, and the disk is synced after the setup.
create_cluster() {
	for program in initdb postgres psql; do
		command -v $program >/dev/null || { echo "PostgreSQL's $program is not installed; $1"; exit 1; }
	done
	initdb --username "$POSTGRES_USER" --auth trust --no-locale --encoding UTF8 --wal-segsize 1 --no-sync >/dev/null
	cat /seedbed/pg_hba.conf >"$PGDATA/pg_hba.conf"
	cat /seedbed/postgresql.conf >>"$PGDATA/postgresql.conf"
	read -r version <"$PGDATA/PG_VERSION"
	if [ "$version" -ge 14 ]; then # one call after a crash, instead of a sync of each of a thousand files
		echo 'recovery_init_sync_method = syncfs' >>"$PGDATA/postgresql.conf"
	fi
}

# check_setting NAME=VALUE
check_setting() {
	postgres -C port -c log_line_prefix= -c "$1" >/dev/null
}

# with_server SCRIPT OPTIONS runs a script beside a temporary server.
with_server() {
	script=$1
	shift
	postgres "$@" -c log_line_prefix= -c fsync=off -c unix_socket_directories=/tmp >$log 2>&1 &
	server=$!
	until grep -qs '^ready' "$PGDATA/postmaster.pid"; do
		kill -0 $server 2>/dev/null || { grep -v '^LOG:' $log; exit 1; }
		sleep 0.2
	done
	export PGHOST=/tmp PGUSER="$POSTGRES_USER" PGDATABASE=postgres PGOPTIONS='-c client_min_messages=error -c statement_timeout=0'
	. "$script"
	kill -INT $server
	wait $server
}

run_sql() {
	psql --no-psqlrc --quiet --set ON_ERROR_STOP=1 "$@" >/dev/null
}

run_script() {
	"$(command -v bash || echo sh)" -e "$1" >/dev/null || { echo "$1 exited with code $?"; exit 1; }
}

# All servers start from this disk, so it is a base backup. The first primary removes the file.
mark_standby() {
	: >"$PGDATA/standby.signal"
}

"$@"

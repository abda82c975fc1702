# Runs a server: start.sh OPTIONS.
PATH=$PATH:/usr/local/pgsql/bin
for directory in /usr/pgsql-*/bin; do PATH=$PATH:$directory; done

# No process outlives this script, so a lock file is stale. A crash can leave it empty, which PostgreSQL refuses.
[ -e "$PGDATA/postmaster.pid" ] && rm "$PGDATA/postmaster.pid"
[ -n "$FIRST_PRIMARY" ] && [ -e "$PGDATA/standby.signal" ] && rm "$PGDATA/standby.signal"

postgres "$@" -c synchronous_standby_names="$SYNCHRONOUS_STANDBY" &
server=$!

# After SIGTERM the server would wait for all clients to leave. Service managers ask for a fast shutdown, and then for an immediate one.
stop_server() {
	kill -INT $server
	(sleep 4; kill -QUIT $server) &
	wait $server
	exit
}
trap stop_server TERM INT
wait $server

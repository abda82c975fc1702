#!/bin/sh
# Creates the database in $PGDATA. Small WAL segments make runs cheaper, and seedbed syncs the disk after the setup.
set -e
initdb --username postgres --auth trust --no-locale --encoding UTF8 --wal-segsize 1 --no-sync
echo 'host all all all trust' >>"$PGDATA/pg_hba.conf"
cat >>"$PGDATA/postgresql.conf" <<END
listen_addresses = '*'
unix_socket_directories = ''
shared_buffers = 4MB
recovery_init_sync_method = syncfs # one call after a crash, instead of a sync of each of a thousand files
idle_in_transaction_session_timeout = 10s # frees the locks of a client that is cut off
END
postgres --single -c exit_on_error=on postgres <<END
create table keys (key text primary key, value text)
create table lists (key text primary key, elements text)
END

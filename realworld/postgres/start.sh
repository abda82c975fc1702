#!/bin/sh
# A crash during startup can leave the lock file without a PID, and PostgreSQL then refuses to start. Debian's pg_ctlcluster removes
# such a file too.
lock=$PGDATA/postmaster.pid
[ -e "$lock" ] && read -r pid <"$lock"
case $pid in
'' | *[!0-9]*) rm -f "$lock" ;;
esac
exec postgres "$@"

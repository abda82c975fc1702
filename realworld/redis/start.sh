#!/bin/sh
# A power failure can leave garbage after the last synced command. Redis then refuses to start, and tells its operator to run this.
manifest=appendonlydir/appendonly.aof.manifest
[ -e $manifest ] && echo y | redis-check-aof --fix $manifest
exec redis-server "$@"

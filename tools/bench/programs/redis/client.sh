#!/bin/sh
# Usage: client.sh HOST PORT REQUESTS
sleep 1 # a simulated server starts at the same time
exec redis-benchmark -h "$1" -p "$2" -n "$3" -c 1 -t set --csv

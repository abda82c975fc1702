#!/bin/sh
# Usage: server.sh ADDRESS PORT
for bin in /usr/lib/postgresql/*/bin; do PATH=$bin:$PATH; done
exec postgres -D db -h "$1" -p "$2" -k '' -F

#!/bin/sh
# Usage: server.sh ADDRESS PORT
exec redis-server --bind "$1" --port "$2" --protected-mode no --appendonly yes --appendfsync no --save ''

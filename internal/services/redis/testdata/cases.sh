# The workloads of the tests: cases.sh FUNCTION ARGUMENTS.
call() { redis-cli --no-auth-warning -u "$REDIS_URL" "$@" 2>&1; }
ask_sentinel() { redis-cli -h redis -p 26380 "$@"; }

# expect PATTERN OUTPUT ignores line breaks.
expect() {
	set -f
	case $(echo $2) in $1) ;; *) echo "got $2, want $1"; exit 1 ;; esac
}

configuration() {
	expect 'hello world ran ran' "$(call mget greeting lua shell)"
	expect 'a b' "$(call -n 2 lrange list 0 -1)"
	expect 42 "$(call -3 fcall answer 0)"
	expect 'maxclients 42' "$(call config get maxclients)"
	expect 'NOAUTH*' "$(redis-cli -h "$REDIS_HOST" get lua)"
	expect 'NOPERM*' "$(redis-cli -h "$REDIS_HOST" --user reader --pass pw del lua)"
}

# lost_replies APPLIED
lost_replies() {
	expect '*closed*' "$(call incr n)"
	expect '*closed*' "$(call -3 eval "redis.call('incr', 'n')" 0)"
	expect 'OK QUEUED *closed*' "$(printf 'multi\nincr n\nexec\n' | call)"
	expect "$1" "$(call get n)"
}

slow_write() {
	call rpush order first &
	sleep 1
	expect 1 "$(call rpush order second)"
	wait
	expect 'second first' "$(call lrange order 0 -1)"
}

killed() {
	expect '*closed*' "$(call xread block 0 streams events '$')"
	expect 'subscribe news 1 *closed*' "$(call -3 subscribe news)"
}

# survives_crash VALUE
survives_crash() {
	expect OK "$(call set key written)"
	sleep 5
	expect "$1" "$(call get key)"
	expect 42 "$(call fcall answer 0)"
}

# torn_values overwrites a value of many sectors during crashes, and never reads a damaged one.
torn_values() {
	script="local v = string.rep('x', 3000); if (redis.call('getset', 'big', v) or v) ~= v then redis.call('set', 'damaged', 1) end"
	for round in $(seq 40); do
		call eval "$script" 0
		sleep 0.4
	done
	expect 0 "$(call exists damaged)"
}

failover() {
	expect 'redis 16379' "$(ask_sentinel sentinel get-master-addr-by-name "$REDIS_MASTER_NAME")"
	expect '*ip redis port 26379*' "$(ask_sentinel -3 sentinel sentinels mymaster)"
	ask_sentinel subscribe +switch-master >/tmp/events &
	expect 1 "$(call rpush writes early)"
	sleep 1.5
	expect 2 "$(call rpush writes lost)"
	sleep 8
	expect '*mymaster redis 16379 redis 16380' "$(cat /tmp/events)"
	expect '*closed*' "$(call -p 16380 rpush writes late)"
	expect 'early late' "$(call lrange writes 0 -1)"
	sleep 18
	expect 'early late' "$(call -p 16379 lrange writes 0 -1)"
}

"$@"

# The steps of the setup, and the commands of the nodes: redis.sh FUNCTION ARGUMENTS. A step prints only its errors.
set -e
PATH=$PATH:/opt/redis-stack/bin:/opt/bitnami/redis/bin
flavor=redis
if ! command -v redis-server >/dev/null && command -v valkey-server >/dev/null; then flavor=valkey; fi
scratch=/dev/shm

# start_server DIRECTIVES. The configuration outlives a restart, since Sentinels record the server's role in it.
start_server() {
	if [ -s redis.conf ]; then
		repair_log
	else
		print_configuration "$@" "$INITIAL_ROLE" >redis.conf
	fi
	sync # a killed server may have left writes in the page cache, which clients are about to read
	exec $flavor-server /data/redis.conf
}

# start_sentinel DIRECTIVES. A Sentinel keeps its state in its configuration.
start_sentinel() {
	if [ ! -s sentinel.conf ]; then
		printf '%s\n' "$@" >sentinel.conf
		sync
	fi
	exec $flavor-server /data/sentinel.conf --sentinel
}

# A power failure can tear the last command. Redis may then refuse to start, and tells its operator to run this.
repair_log() {
	for log in */*.manifest *.aof; do
		case $log in */temp-* | temp-*) continue ;; esac
		if [ -s "$log" ]; then echo y | $flavor-check-aof --fix "$log" || true; fi
	done
}

print_configuration() {
	print_file /seedbed/defaults.conf
	printf '%s\n' "$@"
	print_file /seedbed/overrides.conf
}

# print_file FILE is cat without the cost of a process.
print_file() {
	while read -r line; do printf '%s\n' "$line"; done <"$1"
}

# check_installation ADVICE
check_installation() {
	for program in $flavor-server $flavor-cli $flavor-check-aof sync sleep; do
		command -v $program >/dev/null || { echo "$program is not installed; $1"; exit 1; }
	done
	case $($flavor-server --version) in
	*' v='[1-5].* | *' v=6.0.'*) echo "the service needs Redis 6.2 or later; $1"; exit 1 ;;
	esac
}

check_directives() {
	start_temporary_server "$@"
	stop_temporary_server nosave
}

# initialize DIRECTIVES leaves both a log and a snapshot, since a seed's settings decide which of them is loaded.
initialize() {
	start_temporary_server "$@" 'appendonly yes' 'appendfsync no'
	. /seedbed/init.sh
	stop_temporary_server save
}

start_temporary_server() {
	print_configuration "$@" 'loglevel warning' >$scratch/redis.conf
	$flavor-server $scratch/redis.conf >$scratch/log 2>&1 &
	server=$!
	until sleep 0.2 && [ "$(call_server ping 2>&1)" = '"PONG"' ]; do
		kill -0 $server 2>/dev/null || { print_errors <$scratch/log; exit 1; }
	done
}

stop_temporary_server() {
	call_server shutdown "$1" >/dev/null
	kill $server 2>/dev/null || true # if the settings have renamed that command
	wait $server
}

# print_errors omits the greeting, the advice on tuning, and positions in the generated file.
print_errors() {
	while read -r line; do
		case $line in
		'' | '***'* | 'Reading the conf'* | *oO0O* | *'just started' | *'Configuration loaded' | *'Server initialized' | *WARNING*) ;;
		'>>> '*) printf '%s: ' "${line#>>> }" ;;
		*) printf '%s\n' "${line#* \# }" ;;
		esac
	done
}

call_server() {
	$flavor-cli --user seedbed --pass any --no-auth-warning --csv "$@"
}

# These four take a file, and its name in the spec.
run_commands() {
	number=0
	call_server <"$1" | while read -r reply; do
		number=$((number + 1))
		check_reply "$2:$number" "$reply"
	done
}

run_lua() {
	check_reply "$2" "$(call_server --eval "$1")"
}

load_library() {
	check_reply "$2" "$(call_server -x function load <"$1")"
}

run_script() {
	"$(command -v bash || echo sh)" -e "$1" >/dev/null || { echo "$2 exited with code $?"; exit 1; }
}

# check_reply PLACE REPLY
check_reply() {
	case $2 in
	ERROR,* | *,ERROR,\"[A-Z]* | 'Invalid argument'*) printf '%s: %s\n' "$1" "${2#*ERROR,}"; exit 1 ;;
	esac
}

"$@"

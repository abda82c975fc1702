# The workloads of the tests: cases.sh FUNCTION. Each exits with 0 if it sees what it expects.
query() { psql -XAt -c "$@" 2>&1; }
expect() {
	case $2 in
	$1) ;;
	*) echo "expected $1, got" $2 && exit 1 ;;
	esac
}
await_primary() { until query 'select 1' >/dev/null; do sleep 1; done; }

# The ways to commit a row.
explicit() { query begin -c "insert into outbox default values" -c commit; }
implicit() { query "insert into outbox default values returning 'row' -- a comment"; }
batch() { query "begin; insert into outbox default values; commit"; }
extended() { echo "insert into outbox default values" | pgbench -n -M prepared -t 1 -f - >/dev/null 2>&1 && echo done; }
copy() { printf '%s\n' '\N' | query "copy outbox (note) from stdin"; }
ways='explicit implicit batch extended copy'

# It creates its tables late, as an application does, and bills the orders that its arguments name.
bill() {
	sleep 2
	query 'create table orders (id int primary key); create table bills (id int); create view billed as table bills'
	query 'insert into orders values (41), (42)'
	for id; do query "insert into bills values ($id)"; done
}

configuration() {
	expect 'app|shop|42' "$(query "select user, current_database(), current_setting('max_connections')" "$DATABASE_URL")"
	expect '*password authentication failed*' "$(PGPASSWORD=wrong query 'select 1')"
	expect '0|t' "$(PGSSLMODE=prefer query "select count(*), 'a'::citext = 'A' from invoices" -U relay billing)"
	expect t "$(query 'select pg_is_in_recovery()' "$DATABASE_READ_URL")"
	expect '*due to user request*' "$(timeout -s INT 2 psql -c 'select pg_sleep(20)' 2>&1)"
	copy
	expect '*outbox: INSERT*' "$(pg_recvlogical -U relay -d shop -S changes --start -f - -E "$(query 'select pg_current_wal_lsn()')")"
}

lost_commits() {
	for way in $ways; do
		$way && echo "$way was acknowledged" && exit 1
	done
	expect "$1" "$(query 'select count(*) from outbox')"
}

slow_commits() {
	for way in $ways; do
		$way >/tmp/slow &
		sleep 1
		usual=$($way)
		expect 1 "$(query 'select max(id) - count(*) from outbox')"
		wait
		expect "$usual" "$(cat /tmp/slow)"
	done
	expect 10 "$(query 'select count(*) from outbox')"
	expect '*division by zero*10' "$(query 'insert into outbox values (1/0)' -c 'select count(*) from outbox')"
	expect '*duplicate key*10' "$(query "insert into outbox (note) values ('a'), ('a')" -c 'select count(*) from outbox')"
}

terminate() { expect '*administrator command*' "$(query 'select pg_sleep(20)')"; }

restart() {
	implicit
	terminate
	await_primary
	expect 1 "$(query 'select count(*) from outbox')"
}

lag() {
	sleep 1
	implicit
	expect 0 "$(query 'select count(*) from outbox' "$DATABASE_READ_URL")"
	sleep 6
	expect 1 "$(query 'select count(*) from outbox' "$DATABASE_READ_URL")"
}

failovers() {
	for next in postgres-2 postgres-1; do
		last=$(echo 'insert into outbox default values returning id \watch 0.5' | psql -XAtq | grep '^[0-9]' | tail -n 1)
		await_primary
		expect $next "$(query 'show cluster_name')"
		expect "$1" "$(query "select count(*) from outbox where id = $last")"
	done
}

"$@"

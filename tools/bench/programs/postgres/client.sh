#!/bin/sh
# Usage: client.sh HOST PORT TRANSACTIONS
for bin in /usr/lib/postgresql/*/bin; do PATH=$bin:$PATH; done
sleep 1 # a simulated server starts at the same time
exec pgbench -h "$1" -p "$2" -U bench -n -c 2 -j 2 -t $(($3 / 2)) -f - postgres <<'END'
\set from random(1, 10)
\set to random(11, 20)
begin;
update accounts set balance = balance - 1 where id = :from;
update accounts set balance = balance + 1 where id = :to;
insert into history values (:client_id, clock_timestamp(), gen_random_uuid());
commit;
END

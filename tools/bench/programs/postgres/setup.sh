#!/bin/sh
set -e
for bin in /usr/lib/postgresql/*/bin; do PATH=$bin:$PATH; done
initdb -D db --username postgres --auth trust --no-locale --encoding UTF8 --wal-segsize 1 --no-sync
echo 'host postgres bench all trust' >db/pg_hba.conf # other users of the host must not become the superuser
postgres --single -D db -F -c exit_on_error=on postgres <<END
create table accounts (id int primary key, balance int)
insert into accounts select id, 0 from generate_series(1, 20) id
create table history (client int, at timestamptz, id uuid)
create user bench
grant all on accounts, history to bench
END

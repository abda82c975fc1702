create table orders (id text primary key, amount int not null);
create table outbox (id bigserial primary key, event text not null);
create table checkpoint as select 0::bigint as last; -- only for POLL=newer

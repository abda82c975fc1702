create table orders (id bigint primary key, amount integer not null);
create publication orders for table orders;
select pg_create_logical_replication_slot('relay', 'pgoutput');

create table orders (id bigint primary key);
create table payments (order_id bigint not null references orders, idempotency_key bigint unique);

create table outbox (id serial primary key, note text unique deferrable initially deferred);

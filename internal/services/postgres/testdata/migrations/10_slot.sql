-- +goose Up
select pg_create_logical_replication_slot('changes', 'test_decoding') from (select count(*) from outbox) as earlier;
-- +goose Down
drop table outbox;

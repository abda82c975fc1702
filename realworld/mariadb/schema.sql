create database store;
create table store.entries (name varchar(64) primary key, value text not null, read_count integer not null) engine = InnoDB;

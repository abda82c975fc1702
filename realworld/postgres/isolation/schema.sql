create table lists (key text primary key, elements text);

psql -c 'create table invoices (id int)'

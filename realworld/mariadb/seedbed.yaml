# A server that is not a built-in service needs a setup, a command and a client. seedbed.yaml@flush_log=2 loses acknowledged writes.
setup: mariadb-install-db --defaults-file=/etc/mariadb.cnf --skip-name-resolve --skip-test-db --extra-file=/etc/schema.sql
command: mariadbd --defaults-file=/etc/mariadb.cnf --innodb-flush-log-at-trx-commit={flush_log} --innodb-buffer-pool-size={buffer_pool}
files: {/etc/mariadb.cnf: mariadb.cnf, /etc/schema.sql: schema.sql}
user: nobody
workdir: /data
nodes: 1
grace_period: 10s # SIGTERM during startup can hang the server; see README.md
settings:
  flush_log: 1
  buffer_pool: 128M # the default; see README.md for 8M
clients:
  program: ./client
  operations: [get, put]

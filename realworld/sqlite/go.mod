module github.com/seedbed-sim/seedbed/realworld/sqlite

go 1.26.0

require (
	github.com/mattn/go-sqlite3 v1.14.55
	github.com/seedbed-sim/seedbed/sdk v0.0.0
)

replace github.com/seedbed-sim/seedbed/sdk => ../../sdk

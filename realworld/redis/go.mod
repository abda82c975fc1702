module github.com/seedbed-sim/seedbed/realworld/redis

go 1.26.0

require (
	github.com/gomodule/redigo v1.9.3
	github.com/seedbed-sim/seedbed/sdk v0.0.0
)

replace github.com/seedbed-sim/seedbed/sdk => ../../sdk

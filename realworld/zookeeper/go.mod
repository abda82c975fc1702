module github.com/seedbed-sim/seedbed/realworld/zookeeper

go 1.26.0

require (
	github.com/go-zookeeper/zk v1.0.4
	github.com/seedbed-sim/seedbed/sdk v0.0.0
)

replace github.com/seedbed-sim/seedbed/sdk => ../../sdk

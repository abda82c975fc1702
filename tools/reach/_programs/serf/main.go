package main

import "github.com/hashicorp/serf/serf"

func main() {
	var agents [2]*serf.Serf
	events := make(chan serf.Event, 100)
	for i, name := range []string{"one", "other"} {
		config := serf.DefaultConfig()
		config.Init()
		config.NodeName, config.MemberlistConfig.BindPort, config.MemberlistConfig.AdvertisePort = name, 7946+i, 7946+i
		if i == 0 {
			config.EventCh = events
		}
		agents[i] = must(serf.Create(config))
	}
	must(agents[1].Join([]string{"n1:7946"}, true))
	check(agents[1].UserEvent("release", nil, false))
	for event := range events {
		if user, ok := event.(serf.UserEvent); ok && user.Name == "release" {
			works("two agents discover each other and one receives the other's event")
		}
	}
}

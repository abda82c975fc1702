package main

import (
	"time"

	"github.com/hashicorp/memberlist"
)

func main() {
	var members [2]*memberlist.Memberlist
	for i, name := range []string{"one", "other"} {
		config := memberlist.DefaultLocalConfig()
		config.Name, config.BindPort, config.AdvertisePort = name, 7946+i, 7946+i
		members[i] = must(memberlist.Create(config))
	}
	must(members[1].Join([]string{"n1:7946"}))
	for members[0].NumMembers() < 2 || members[1].NumMembers() < 2 {
		time.Sleep(10 * time.Millisecond)
	}
	works("two members discover each other")
}

package controller

import "github.com/seedbed-sim/seedbed/trace"

var words = &trace.Words{
	Says: []trace.Saying{
		{Match: `^Written\{(\w+) creates (service|instance|volume) (\S+)`, Say: "creates $2 $3 for $1", About: []string{"$3"}},
		{Match: `^Written\{(\w+) removes (service|instance|volume) (\S+)`, Say: "removes $2 $3 for $1", About: []string{"$3"}},
		{Match: `^Written\{(\w+) changes (service|instance|volume) (\S+) .* deleting\}$`, Say: "marks $2 $3 for deletion for $1", About: []string{"$3"}},
		{Match: `^Written\{(\w+) changes (service|instance|volume) (\S+)`, Say: "updates $2 $3 for $1", About: []string{"$3"}},
		{Match: `^Leads\{Seen:(\d+)`, Say: "acquires the lease, with its cache at version $1"},
		{Match: `^Refused\{Object:"?([^"]+)"? Why:"?([^"}]+)`, Say: "has its update of $1 rejected: $2"},
		{Match: `^Guarding\{Service:(\S+)\}`, Say: "adds a finalizer to service $1 to protect its volumes", About: []string{"$1"}},
		{Match: `^Storing\{Volume:(\S+)\}`, Say: "requests volume $1", About: []string{"$1"}},
		{Match: `^Creating\{Instance:(\S+)\}`, Say: "requests instance $1", About: []string{"$1"}},
		{Match: `^Fitting\{Volume:(\S+)\}`, Say: "requests that volume $1 be bound to the current instance", About: []string{"$1"}},
		{Match: `^Placing\{Instance:(\S+) Machine:(\S+)\}`, Say: "schedules $1 on $2", About: []string{"$1"}},
		{Match: `^Stopping\{Instance:(\S+) Why:"?([^"}]+)`, Say: "requests that $1 stop because $2", About: []string{"$1"}},
		{Match: `^Discarding\{Volume:(\S+)\}`, Say: "requests the deletion of volume $1", About: []string{"$1"}},
		{Match: `^Reporting\{Service:(\S+) Phase:"?([^"}]+)`, Say: "reports service $1 as $2", About: []string{"$1"}},
		{Match: `^Letting\{Service:(\S+)\}`, Say: "removes the finalizer of service $1", About: []string{"$1"}},
		{Match: `^Started\{Instance:(\S+) `, Say: "starts $1", About: []string{"$1"}},
		{Match: `^Ended\{Instance:(\S+) `, Say: "reports that $1 has exited", About: []string{"$1"}},
		{Match: `^Listed\{From:(\d+) To:(\d+)\}`, Say: "relists all objects at version $2"},
	},
	Background: []string{`^proc$`, `^look$`, `^tick$`, `^alive$`, `^beat$`, `^lease$`, `^step$`, `^report$`, `^Watch\{`, `^News\{\d+ to \d+(?:, (?:machine|lease) [^,]*(?:, beat \d+\))?)*\}$`,
		`^(?:Request|Result)\{.*(?:machine|lease) `},
}

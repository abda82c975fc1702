package postgres

import (
	"cmp"
	"strings"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/sim"
)

// Statement is the fact that the server has answered a statement of a program, or that the connection has ended first.
type Statement struct {
	Client, Server sim.NodeID
	Connection     int    // counts the service's connections from 1
	Transaction    int    // counts the connection's transactions from 1
	SQL            string // empty for an error outside any statement
	// At most one of Tag and Error is set. With neither, the outcome is unknown.
	Tag   string // such as "INSERT 0 1"
	Error ServerError
	// Committed says that the statement has ended its transaction with a commit, explicit or implicit.
	Committed bool
	// Wrote says that the transaction may have changed rows so far.
	Wrote bool
}

// String omits the numbers, since views show those of package wire, which counts all connections of a run.
func (s Statement) String() string {
	outcome := cmp.Or(s.Tag, s.Error.Message, "no answer")
	return strings.Join(strings.Fields(s.SQL), " ") + " → " + outcome
}

func (s *session) reportStatement(statement Statement) {
	c := s.cluster
	s.proxy.Env.Emit(statement)
	switch {
	case statement.Error.Code != "":
		c.run.Contents.Add(errorPrefix(c.name)+summarizeError(statement.Error), 1)
	case statement.Tag != "" && !isTransactionControl(statement.Tag):
		c.run.Situation(statementSucceeds(c.name))()
	}
	for _, f := range c.onStatement {
		f(statement)
	}
}

func isTransactionControl(tag string) bool {
	return tag == "BEGIN" || tag == "START TRANSACTION" || tag == "COMMIT" || tag == "ROLLBACK"
}

// summarizeError keeps the message only for the classes that point to the spec: logins, databases, and missing objects or privileges.
// Other messages may contain data, of which there is no end.
func summarizeError(e ServerError) string {
	for _, class := range []string{"28", "3D", "42"} {
		if strings.HasPrefix(e.Code, class) {
			return harness.Printable(e.Error())
		}
	}
	return "SQLSTATE " + e.Code
}

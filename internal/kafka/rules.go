package kafka

import "time"

// Rules are the broker settings that only real clients depend on. They are apart from Config, which is public. With the zero value,
// a broker accepts any session timeout, and chooses the safe side where Kafka does not.
type Rules struct {
	MinISR                 int           // min.insync.replicas of users' topics that do not set it; default a majority
	MinSession, MaxSession time.Duration // group.min.session.timeout.ms and its maximum; 0 means no bound

	// AnyFirstSequence accepts any sequence number from an idempotent producer that a partition does not know. A first batch that is
	// refused can then be overtaken by the second (KAFKA-19880).
	AnyFirstSequence bool
}

func (r *Rules) allowsSession(timeout time.Duration) bool {
	return timeout > 0 && timeout >= r.MinSession && (r.MaxSession == 0 || timeout <= r.MaxSession)
}

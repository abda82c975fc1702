package replicated

import "github.com/seedbed-sim/seedbed/sim"

// StateHash is a hash of the replicated state as it is in memory: the client sessions and the machine. Members that have
// applied the same commands have the same hash, whether or not they have restored a snapshot on the way. Tag a machine's
// fields that are local to a member with `sim:"aside"`.
func (s *Server) StateHash() uint64 {
	return sim.Mix(sim.DeepHash(s.sessions)) ^ sim.DeepHash(s.machine)
}

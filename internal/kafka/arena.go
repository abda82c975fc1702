package kafka

// arena hands out values from larger allocations, and never reuses them. Most steps of a run create a message, and
// allocating each by itself would dominate their cost.
type arena[T any] struct{ free []T }

const arenaChunk = 16

func (a *arena[T]) copyAll(values ...T) []T {
	n := len(values)
	if len(a.free) < n {
		a.free = make([]T, max(n, arenaChunk))
	}
	copied := a.free[:n:n]
	a.free = a.free[n:]
	copy(copied, values)
	return copied
}

func (a *arena[T]) copyOne(value T) *T { return &a.copyAll(value)[0] }

// arenas are those of a broker.
type arenas struct {
	fetches   arena[ReplicaFetch]
	positions arena[position]
	data      arena[ReplicaData]
	replies   arena[Reply]
}

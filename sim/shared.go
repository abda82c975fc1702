package sim

// Shared returns the world's only value of type T, which starts as the zero value. It is for simulated infrastructure that belongs to
// no node and outlives crashes, such as a table of addresses. Nodes that communicated through it would evade every fault.
func Shared[T any](w *World) *T {
	for _, value := range w.shared {
		if found, ok := value.(*T); ok {
			return found
		}
	}
	created := new(T)
	w.shared = append(w.shared, created)
	return created
}

// SharedOf is [Shared] for the world of a node.
func SharedOf[T any](env Env) *T { return Shared[T](env.base().w) }

package consistency

import "slices"

// A graph has the edges that leave each operation.
type graph [][]edge

// An edge says that one operation precedes another. The reason is a third one that demands it, or none.
type edge struct{ from, to, reason int }

// maxEdges bounds the memory of the checks whose graphs can be quadratic in the length of a history.
const maxEdges = 1 << 23

func (g graph) add(from, to, reason int) { g[from] = append(g[from], edge{from, to, reason}) }

// sort returns the operations in topological order, without those on or behind a cycle.
func (g graph) sort() (order []int) {
	waiting := make([]int, len(g))
	for _, edges := range g {
		for _, e := range edges {
			waiting[e.to]++
		}
	}
	for i, n := range waiting {
		if n == 0 {
			order = append(order, i)
		}
	}
	for n := 0; n < len(order); n++ {
		for _, e := range g[order[n]] {
			if waiting[e.to]--; waiting[e.to] == 0 {
				order = append(order, e.to)
			}
		}
	}
	return order
}

// findCycle returns a short cycle, or nil if there is none.
func (g graph) findCycle() []edge {
	order := g.sort()
	if len(order) == len(g) {
		return nil
	}
	done := make([]bool, len(g))
	for _, i := range order {
		done[i] = true
	}
	// Each operation that is left has a predecessor that is left, so walking backwards ends on a cycle.
	predecessor := make([]int, len(g))
	for i, edges := range slices.Backward(g) {
		for _, e := range edges {
			if !done[i] {
				predecessor[e.to] = i
			}
		}
	}
	at := slices.Index(done, false)
	for ; !done[at]; at = predecessor[at] {
		done[at] = true
	}
	return g.findPath(at, at)
}

// findPath returns a shortest path of at least one edge, or nil if there is none.
func (g graph) findPath(from, to int) (path []edge) {
	reachedBy := make([]*edge, len(g))
	for queue := []int{from}; len(queue) > 0 && reachedBy[to] == nil; queue = queue[1:] {
		for n, e := range g[queue[0]] {
			if reachedBy[e.to] == nil {
				reachedBy[e.to], queue = &g[e.from][n], append(queue, e.to)
			}
		}
	}
	for e := reachedBy[to]; e != nil; e = reachedBy[e.from] {
		if path = append(path, *e); e.from == from {
			break
		}
	}
	slices.Reverse(path)
	return path
}

// sessionOrder is the graph in which each operation follows the acknowledged ones before it in its session.
func (t *timeline) sessionOrder() graph {
	g := make(graph, len(t.ops))
	for i, p := range t.previous {
		if p != none {
			g.add(p, i, none)
		}
	}
	return g
}

// bits is a set of operations.
type bits []uint64

func newBits(n int) bits { return make(bits, (n+63)/64) }

func (b bits) has(i int) bool { return b[i/64]&(1<<(i%64)) != 0 }
func (b bits) set(i int)      { b[i/64] |= 1 << (i % 64) }
func (b bits) clear(i int)    { b[i/64] &^= 1 << (i % 64) }

func (b bits) addAll(other bits) {
	for n, word := range other {
		b[n] |= word
	}
}

func (b bits) hasAll(other bits) bool {
	for n, word := range other {
		if word&^b[n] != 0 {
			return false
		}
	}
	return true
}

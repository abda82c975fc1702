package wasm

import (
	"slices"

	"github.com/seedbed-sim/seedbed/guest/internal/jit"
	"github.com/seedbed-sim/seedbed/guest/internal/x86"
)

// scope is a block, a loop, an if, or the function. The operands below it are spilled, and its result is passed in AX.
type scope struct {
	target    x86.Label // of branches
	otherwise x86.Label // of an if, until its else
	height    int       // of the operand stack
	hasResult bool
	isLoop    bool
}

// dispatch replaces the table with which a Go function begins. Only a resumed function passes through it.
type dispatch struct {
	loop        x86.Label   // looks up the block in the local number
	ends        []x86.Label // of the table's blocks
	first       x86.Label   // the code of block 0
	prologueEnd int         // in a steady function's code
}

func (t *translator) translateControl(in *instruction) {
	const nop = 0x01
	switch in.code {
	case nop:
	case unreachable:
		t.trapIf(x86.Always, jit.Unreachable)
	case plainBlock:
		t.openScope(in.text[1] != noResult)
	case loopBlock:
		t.openLoop(in)
	case ifBlock:
		t.openIf(in, t.popCondition(x86.Long))
	case elseBlock:
		t.openElse()
	case endBlock:
		t.closeScope()
	case branch:
		t.branch(x86.Always, in.operand)
	case branchIf:
		t.branch(t.popCondition(x86.Long), in.operand)
	case branchTable:
		t.branchByTable(Reader{in.text[1:]})
	case returns:
		t.passResult(&t.scopes[0])
		t.Return()
	default:
		t.rejectInstruction()
	}
	t.isDead = in.code == unreachable || in.code == branch || in.code == branchTable || in.code == returns
}

func (t *translator) scope(depth int) *scope { return &t.scopes[len(t.scopes)-1-depth] }

func (t *translator) openScope(hasResult bool) *scope {
	t.spillAll()
	t.scopes = append(t.scopes, scope{target: t.NewLabel(), height: len(t.operands), hasResult: hasResult})
	return t.scope(0)
}

func (t *translator) openLoop(in *instruction) {
	s := t.openScope(in.text[1] != noResult)
	s.isLoop = true
	if t.next < t.f.table.at {
		t.dispatch.loop = s.target
		return
	}
	t.Bind(s.target)
	t.countTurn()
}

func (t *translator) openIf(in *instruction, c x86.Condition) {
	s, code := t.openScope(in.text[1] != noResult), t.f.code[t.next:]
	switch {
	case t.isJump(t.next) && code[jumpLength].code == endBlock:
		t.jump(c, t.next)
		t.next += jumpLength
	case code[0].code == elseBlock && t.f.pushesReturn(t.next+1) && code[callLength-1].code == branch:
		t.next++ // as turnConditions leaves the calls for a nil pointer and a full stack
		t.seldom(c.Not(), func() { t.translateUpTo(t.next + callLength - 1) })
	default:
		s.otherwise = t.NewLabel()
		t.Jump(c.Not(), s.otherwise)
	}
}

func (t *translator) openElse() {
	if !t.isDead {
		t.branch(x86.Always, 0)
	}
	s := t.scope(0)
	t.Bind(s.otherwise)
	s.otherwise, t.operands = 0, t.operands[:s.height]
}

func (t *translator) closeScope() {
	s := t.scope(0)
	if !t.isDead {
		t.passResult(s)
	}
	if s.otherwise != 0 {
		t.Bind(s.otherwise)
	}
	if !s.isLoop {
		t.Bind(s.target)
	}
	t.scopes, t.operands = t.scopes[:len(t.scopes)-1], t.operands[:s.height]
	if s.hasResult {
		t.pushRegister(x86.Quad, x86.AX)
	}
}

func (t *translator) passResult(s *scope) {
	if s.hasResult {
		t.moveTo(x86.Quad, x86.AX, *t.top())
	}
}

// skipDeadCode advances to the else or end of the current scope.
func (t *translator) skipDeadCode() {
	for depth := 0; ; t.next++ {
		switch op := t.f.code[t.next].code; {
		case op == plainBlock || op == loopBlock || op == ifBlock:
			depth++
		case depth == 0 && (op == elseBlock || op == endBlock):
			return
		case op == endBlock:
			depth--
		}
	}
}

// when emits code that runs if c holds.
func (t *translator) when(c x86.Condition, emit func()) {
	skip := t.NewLabel()
	if c != x86.Always {
		t.Jump(c.Not(), skip)
	}
	emit()
	t.Bind(skip)
}

func (t *translator) branch(c x86.Condition, depth int) {
	s := t.scope(depth)
	if s.isLoop || !s.hasResult {
		t.Jump(c, s.target)
		return
	}
	t.when(c, func() {
		t.passResult(s)
		t.Jump(x86.Always, s.target)
	})
}

// branchByTable translates a table other than the one with which a Go function begins.
func (t *translator) branchByTable(r Reader) {
	index := x86.Reg(t.inRegister(t.pop()))
	for i := range r.Number() {
		t.Combine(x86.Long, x86.Cmp, index, x86.Imm(int64(i)))
		t.branch(x86.Equal, r.Number())
	}
	t.branch(x86.Always, r.Number())
}

const jumpLength = 3

// isJump reports whether one of Go's jumps begins at i: it sets the block's number, and branches.
func (t *translator) isJump(i int) bool {
	code := t.f.code[i:]
	return t.f.table.at > 0 && code[0].code == constant32 && code[1].is(localSet, number) && code[2].code == branch
}

// jump takes the jump at i if c holds. Those that aimJumps has left lead backward, and count a turn.
func (t *translator) jump(c x86.Condition, i int) {
	block, depth, labels := t.f.code[i].operand, t.f.code[i+2].operand, t.f.table.labels
	if t.scope(depth).target != t.dispatch.loop {
		t.branch(c, depth)
		return
	}
	t.when(c, func() {
		t.countTurn()
		t.Jump(x86.Always, t.dispatch.ends[labels[min(uint32(block), uint32(len(labels)-1))]])
	})
}

// countTurn is writeBreath in machine code.
func (t *translator) countTurn() {
	again := t.Here()
	t.Combine(x86.Long, x86.Sub, x86.Reg(jit.Counter), x86.Imm(1))
	t.seldom(x86.Below, func() {
		t.Move(x86.Long, jit.Counter, x86.Imm(0))
		t.callHost(t.module.Breathe)
		t.Jump(x86.Always, again)
	})
}

// skipTable enters block 0 without a lookup. As with withFrameFirst, a steady function first makes its frame.
func (t *translator) skipTable() {
	for depth := range t.f.table.blocks {
		t.dispatch.ends = append(t.dispatch.ends, t.scope(depth).target)
	}
	t.next++
	t.translateUpTo(t.dispatch.prologueEnd)
	if t.f.table.looped {
		t.countTurn()
	}
	t.Bind(t.dispatch.first)
}

// emitDispatch is writeTable in machine code.
func (t *translator) emitDispatch() {
	if t.dispatch.loop != 0 {
		t.Bind(t.dispatch.loop)
		t.countTurn()
	}
	t.emitSearch(slices.Insert(t.f.table.findEntries(), 0, 0))
}

// emitSearch jumps to the last of the blocks that the local number reaches.
func (t *translator) emitSearch(blocks []int) {
	switch half := len(blocks) / 2; {
	case half > 0:
		t.Combine(x86.Long, x86.Cmp, t.locals[number], x86.Imm(int64(blocks[half])))
		t.when(x86.AboveOrEqual, func() { t.emitSearch(blocks[half:]) })
		t.emitSearch(blocks[:half])
	case blocks[0] == 0:
		t.Jump(x86.Always, t.dispatch.first)
	default:
		t.Jump(x86.Always, t.dispatch.ends[t.f.table.labels[blocks[0]]])
	}
}

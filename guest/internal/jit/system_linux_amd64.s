#include "go_asm.h"
#include "textflag.h"

// R13 points to the state, and R15 to the program's memory.

#define SAVE(r, n) MOVQ r, (state_registers+8*n)(R13)
#define LOAD(r, n) MOVQ (state_registers+8*n)(R13), r
#define EACH(do) \
	do(AX, 0); do(CX, 1); do(DX, 2); do(BX, 3); do(SP, 4); do(SI, 6); do(DI, 7); \
	do(R8, 8); do(R9, 9); do(R10, 10); do(R11, 11); do(R12, 12); do(R14, 14); do(R15, 15)

TEXT ·enter(SB), NOSPLIT|NOFRAME, $0-8
	MOVQ s+0(FP), R13
	MOVQ SP, state_hostStack(R13)
	MOVQ BP, state_hostFrame(R13)
	LOAD(BP, 5)
	EACH(LOAD)
	RET

// exit returns from enter.
TEXT exit<>(SB), NOSPLIT|NOFRAME, $0
	SAVE(BP, 5) // by name, for vet
	EACH(SAVE)
	MOVQ state_hostStack(R13), SP
	MOVQ state_hostFrame(R13), BP
	RET

TEXT ·findRoutines(SB), NOSPLIT, $0-8
	MOVQ s+0(FP), DI
	LEAQ exit<>(SB), AX
	MOVQ AX, state_exit(DI)
	LEAQ copyMemory<>(SB), AX
	MOVQ AX, state_copyMemory(DI)
	LEAQ fillMemory<>(SB), AX
	MOVQ AX, state_fillMemory(DI)
	RET

// LOCATE turns the offset of DX bytes into their address.
#define LOCATE(r) \
	LEAQ (r)(DX*1), CX; \
	CMPQ CX, state_memorySize(R13); \
	JHI  outOfBounds; \
	ADDQ R15, r

// COPY_ENDS copies n to 2n bytes. It reads all before it writes, so the ranges may overlap.
#define COPY_ENDS(move, n, first, last) \
	move (SI), first; \
	move -n(SI)(DX*1), last; \
	move first, (AX); \
	move last, -n(AX)(DX*1); \
	RET

// From this length on, the string instructions are faster than a loop.
#define LONG_RANGE $512

TEXT copyMemory<>(SB), NOSPLIT|NOFRAME, $0
	LOCATE(AX)
	LOCATE(SI)
	CMPL DX, $16
	JCC  from16
	CMPL DX, $8
	JCC  from8
	CMPL DX, $4
	JCC  from4
	CMPL DX, $1
	JHI  from2
	JCS  done
	MOVB (SI), CX
	MOVB CX, (AX)
done:
	RET
from2:
	COPY_ENDS(MOVW, 2, CX, SI)
from4:
	COPY_ENDS(MOVL, 4, CX, SI)
from8:
	COPY_ENDS(MOVQ, 8, CX, SI)
from16:
	CMPL DX, $32
	JHI  from33
	COPY_ENDS(MOVOU, 16, X0, X1)
from33:
	MOVQ AX, CX
	SUBQ SI, CX
	CMPQ CX, DX
	JCS  backward // the destination begins within the source
	CMPL DX, LONG_RANGE
	JCS  forward
	CMPQ CX, $-64 // REP MOVSB is slow if the ranges begin close together
	JHI  forward
	XCHGQ AX, DI
	MOVL DX, CX
	REP; MOVSB
	MOVQ AX, DI
	RET
forward:
	SUBL  $16, DX
	MOVOU (SI)(DX*1), X1
	XORL  CX, CX
nextForward:
	MOVOU (SI)(CX*1), X0
	MOVOU X0, (AX)(CX*1)
	ADDL  $16, CX
	CMPL  CX, DX
	JCS   nextForward
	MOVOU X1, (AX)(DX*1)
	RET
backward:
	MOVOU (SI), X1
	SUBL  $16, DX
nextBackward:
	MOVOU (SI)(DX*1), X0
	MOVOU X0, (AX)(DX*1)
	SUBL  $16, DX
	JHI   nextBackward
	MOVOU X1, (AX)
	RET
outOfBounds:
	XORL CX, CX
	JMP  exit<>(SB)

TEXT fillMemory<>(SB), NOSPLIT|NOFRAME, $0
	LOCATE(AX)
	MOVQ   SI, X0
	PXOR   X1, X1
	PSHUFB X1, X0 // the byte, 16 times
	CMPL   DX, $16
	JCC    from16
	CMPL   DX, $8
	JCS    nextByte
	MOVQ   X0, (AX)
	MOVQ   X0, -8(AX)(DX*1)
done:
	RET
nextByte:
	SUBL $1, DX
	JCS  done
	MOVB SI, (AX)(DX*1)
	JMP  nextByte
from16:
	CMPL  DX, LONG_RANGE
	JCC   long
	MOVOU X0, (AX)
	SUBL  $16, DX
nextVector:
	MOVOU X0, (AX)(DX*1)
	SUBL  $16, DX
	JHI   nextVector
	RET
long:
	MOVL DX, CX
	MOVQ DI, DX
	MOVQ AX, DI
	MOVL SI, AX
	REP; STOSB
	MOVQ DX, DI
	RET
outOfBounds:
	XORL CX, CX
	JMP  exit<>(SB)

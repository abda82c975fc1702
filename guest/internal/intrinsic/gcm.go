package intrinsic

import (
	"crypto/aes"
	"crypto/cipher"
)

// gcmCost has the turns of AES-GCM that depend on the release of Go. All turns here are measured, and
// TestOptimizationsKeepRuns in package guest checks them.
type gcmCost struct{ perMessage, perHashedBlock, perPartialBlock int }

var (
	gcmCost126 = gcmCost{78, 36, 37}
	gcmCost127 = gcmCost{129, 92, 91}
)

// The words of the arguments (out []byte, g *GCM, nonce, text, additionalData []byte), and of open's error.
const outWord, gcmWord, nonceWord, textWord, additionalWord, errorWord = 0, 3, 4, 7, 10, 13

// Offsets in a GCM, which begins with the number of rounds. The first round keys are the key itself.
const keyAt, tagSizeAt, gcmSize = 8, 496, 504

const nonceSize, tagSize = 12, 16

type message struct {
	aead                         cipher.AEAD
	rounds                       int
	out, nonce, text, additional []byte
}

// readMessage fails unless nonce and tag have their standard sizes.
func readMessage(c *Call) (m message, ok bool) {
	m = message{out: c.slice(outWord), nonce: c.slice(nonceWord), text: c.slice(textWord), additional: c.slice(additionalWord)}
	g := c.bytes(gcmWord, gcmSize)
	if c.isInvalid || len(m.nonce) != nonceSize || le.Uint64(g[tagSizeAt:]) != tagSize {
		return m, false
	}
	m.rounds = int(g[0])
	key := make([]byte, 4*max(m.rounds-6, 0))
	swapBytes(key, g[keyAt:], 4)
	block, err := aes.NewCipher(key)
	if err == nil {
		m.aead, err = cipher.NewGCM(block)
	}
	return m, err == nil
}

func (cost gcmCost) seal(c *Call) {
	if m, ok := readMessage(c); ok && c.accept(cost.countTurns(c, m, len(m.text))) {
		copy(m.out, m.aead.Seal(nil, m.nonce, m.text, m.additional))
	}
}

// open leaves a forged message to the original, which has the error value.
func (cost gcmCost) open(c *Call) {
	const tagComparison = 1 + tagSize
	m, ok := readMessage(c)
	if !ok {
		return
	}
	if plain, err := m.aead.Open(nil, m.nonce, m.text, m.additional); err == nil && c.accept(cost.countTurns(c, m, len(plain))+tagComparison) {
		copy(m.out, plain)
		clear(c.frame(errorWord)[:16])
	}
}

func (cost gcmCost) countTurns(c *Call, m message, length int) int {
	isAligned := (c.word(outWord)|c.word(textWord))%8 == 0
	turns := cost.perMessage + 2*m.rounds + cost.countHashTurns(length) + cost.countHashTurns(len(m.additional))
	turns += length / aes.BlockSize * (1 + m.rounds + countXORTurns(aes.BlockSize, isAligned))
	if rest := length % aes.BlockSize; rest > 0 {
		turns += m.rounds + countXORTurns(rest, isAligned)
	}
	return turns
}

func (cost gcmCost) countHashTurns(length int) int {
	return length/aes.BlockSize*cost.perHashedBlock + min(length%aes.BlockSize, 1)*cost.perPartialBlock
}

// countXORTurns is the cost of applying one block of the key stream: by words if possible, and the rest by bytes.
func countXORTurns(length int, isAligned bool) int {
	switch words, rest := length/8, length%8; {
	case !isAligned:
		return 5 + length
	case words == 0:
		return 6 + rest
	default:
		return 8 + words + min(rest, 1) + rest
	}
}

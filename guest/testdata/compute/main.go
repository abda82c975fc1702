// Command compute uses every intrinsic, at many lengths, alignments and depths of the stack. It prints the results and
// the time, which depends on the counted turns.
package main

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/ecdh"
	"crypto/ed25519"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/sha512"
	"fmt"
	"hash/crc32"
	"hash/fnv"
	"math/big"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"time"
)

var input = make([]byte, 1<<19)

var computations = []struct {
	name    string
	compute func(data []byte) any
}{
	{"sha256", func(b []byte) any { return sha256.Sum256(b) }},
	{"sha512", func(b []byte) any { return sha512.Sum512(b) }},
	{"crc32", func(b []byte) any { return crc32.Update(crc32.ChecksumIEEE(b), crc32.MakeTable(crc32.Castagnoli), b) }},
	{"gcm", sealAndOpen},
	{"ed25519", func(b []byte) any { return ed25519.Sign(ed25519.NewKeyFromSeed(b[:32]), b) }},
	{"p256", func(b []byte) any { return must(ecdh.P256().NewPrivateKey(b[:32])).PublicKey().Bytes() }},
	{"rsa", func(b []byte) any {
		key := &rsa.PublicKey{N: new(big.Int).SetBytes(slices.Concat([]byte{0xff}, b[:126], []byte{1})), E: 3}
		return must(rsa.EncryptOAEP(sha256.New(), rand.NewChaCha8([32]byte{}), key, b[:8], nil))
	}},
	{"big", func(b []byte) any {
		return new(big.Int).Mul(new(big.Int).SetBytes(b[:len(b)%999]), new(big.Int).SetBytes(b[1:40])).Bytes()
	}},
}

func main() {
	must(rand.NewChaCha8([32]byte{}).Read(input))
	switch len(os.Args) {
	case 1:
		computeAll()
	case 2:
		crashes[os.Args[1]]()
	default:
		repeat(os.Args[1], must(strconv.Atoi(os.Args[2])))
	}
}

func repeat(name string, times int) {
	for _, c := range computations {
		for i := 0; c.name == name && i < times; i++ {
			c.compute(input[:1280])
		}
	}
}

func computeAll() {
	for _, c := range computations {
		for i := range 80 {
			length, offset := i, 8*i+i/7%2
			if i >= 70 {
				length = 701 << (i - 70)
			}
			done, digest := make(chan any), fnv.New64()
			go descend(3*i, func() { done <- c.compute(input[offset:][:length]) })
			fmt.Fprintf(digest, "%x", <-done)
			fmt.Println(c.name, length, digest.Sum64(), time.Now().UnixNano())
		}
	}
}

func descend(depth int, f func()) {
	if depth == 0 {
		f()
	} else {
		descend(depth-1, f)
	}
}

func sealAndOpen(b []byte) any {
	n := len(b)
	size := 16
	if n%11 == 10 {
		size = 12
	}
	aead := must(cipher.NewGCMWithTagSize(must(aes.NewCipher(b[:16+n%3*8])), size))
	nonce, additional := b[:12], b[:n*4%44]
	sealed := aead.Seal(make([]byte, n%5/4, n+32), nonce, b, additional)[n%5/4:]
	_, forged := aead.Open(nil, nonce, sealed, b[:50])
	return slices.Concat(sealed, must(aead.Open(nil, nonce, sealed, additional)), []byte(forged.Error()))
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

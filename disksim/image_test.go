package disksim

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestNoChangeReachesSharedBlocks(t *testing.T) {
	newFile := func() *content {
		c := new(content)
		c.write(bytes.Repeat([]byte{7}, 2*chunkSize), 0)
		c.write(make([]byte, chunkSize), 2*chunkSize)
		c.write([]byte("after a hole"), groupSize+chunkSize)
		return c
	}
	saved := newFile().copyBlocks()
	for name, change := range map[string]func(c *content){
		"overwrite":   func(c *content) { c.write([]byte("across"), 2*chunkSize-3) },
		"fill a hole": func(c *content) { c.write([]byte("a"), groupSize); c.write([]byte("b"), groupSize+1) },
		"cut":         func(c *content) { c.resize(10); c.resize(chunkSize) },
		"flip":        func(c *content) { c.flip(5, 1) },
	} {
		private := newFile()
		shared := &content{size: private.size}
		for _, blocks := range saved {
			shared.shareBlocks(blocks)
		}
		change(private)
		change(shared)
		assert.Equal(t, private.copyBlocks(), shared.copyBlocks(), name)
		assert.Equal(t, newFile().copyBlocks(), saved, name)
		assert.Zero(t, zeroChunk, name)
	}
}

package s3

import (
	"bytes"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/models/objectstore"
)

// serveLoopback connects real sockets to the node, until stop is called.
func (r *rig) serveLoopback() (endpoint string, stop func()) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(r, err)
	var world sync.Mutex
	var running sync.WaitGroup
	relay := func(socket net.Conn) {
		defer socket.Close()
		for p, buffer := r.dial(), make([]byte, 1<<16); !p.closed; {
			n, err := socket.Read(buffer)
			if err != nil {
				return
			}
			world.Lock()
			r.write(p, string(buffer[:n]))
			r.recorder.Advance(time.Second)
			world.Unlock()
			_, _ = p.output.WriteTo(socket) // the next read fails too
		}
	}
	running.Go(func() {
		for {
			socket, err := listener.Accept()
			if err != nil {
				return
			}
			running.Go(func() { relay(socket) })
		}
	})
	return "http://" + listener.Addr().String(), func() {
		listener.Close()
		running.Wait()
	}
}

func TestRclone(t *testing.T) {
	testtier.Long(t)
	if _, err := exec.LookPath("rclone"); err != nil && os.Getenv("CI") != "true" {
		t.Skip("rclone is not installed")
	}
	r, dir := newRig(t, config{PageSize: 3}), t.TempDir()
	endpoint, stop := r.serveLoopback()
	defer stop()
	rclone := func(args string) string {
		c := exec.CommandContext(t.Context(), "rclone", strings.Fields(args+" --retries 1 --low-level-retries 1")...)
		var stderr bytes.Buffer
		c.Dir, c.Stderr, c.Env = dir, &stderr, []string{ // nothing is inherited, so no real account can be reached
			"HOME=" + dir, "AWS_EC2_METADATA_DISABLED=true", "RCLONE_S3_ENDPOINT=" + endpoint, "RCLONE_S3_PROVIDER=Other",
			"RCLONE_S3_ACCESS_KEY_ID=dummy", "RCLONE_S3_SECRET_ACCESS_KEY=dummy", "RCLONE_S3_FORCE_PATH_STYLE=true",
		}
		out, err := c.Output()
		require.NoError(t, err, "rclone %s: %s", args, &stderr)
		return string(out)
	}
	require.NoError(t, os.MkdirAll(filepath.Join(dir, "in/sub"), 0o777))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "in/large"), bytes.Repeat([]byte("0123456789a"), 1<<20), 0o666))
	for i := range 10 {
		require.NoError(t, os.WriteFile(filepath.Join(dir, fmt.Sprintf("in/sub/%d ü+&", i)), make([]byte, i), 0o666))
	}

	rclone("copy in :s3:one --s3-upload-cutoff 5M --s3-use-multipart-etag=true")
	for _, flags := range []string{"--s3-list-version 1 --fast-list", "--s3-list-version 2 --s3-list-url-encode=true"} {
		require.Equal(t, 10, strings.Count(rclone("lsf -R :s3:one "+flags), " ü+&\n"))
	}
	rclone("copy :s3:one :s3:two --s3-copy-cutoff 5M")
	rclone("check --download in :s3:two")
	rclone("purge :s3:one")
	require.Equal(t, "bkt/\ntwo/\n", rclone("lsf :s3:"))

	stop()
	require.Empty(t, r.unsupported)
	counts := map[objectstore.Op]int{}
	for _, fact := range r.recorder.Facts {
		counts[fact.(objectstore.Served).Request.Op]++
	}
	require.Subset(t, counts, map[objectstore.Op]int{"UploadPart": 3, "UploadPartCopy": 3, "CopyObject": 10, "DeleteObject": 11})
}

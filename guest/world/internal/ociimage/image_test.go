package ociimage

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/compression"
	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/registry"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/guest/internal/vfs"
	"github.com/seedbed-sim/seedbed/internal/host/cache"
)

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

// packLayer takes words such as dir/, file=content, symlink->target and hardlink=>target. All belong to 7:8.
func packLayer(words string) []byte {
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for word := range strings.FieldsSeq(words) {
		h := &tar.Header{Mode: 0o2600, Uid: 7, Gid: 8}
		content := ""
		switch {
		case strings.Contains(word, "->"):
			h.Typeflag = tar.TypeSymlink
			h.Name, h.Linkname, _ = strings.Cut(word, "->")
		case strings.Contains(word, "=>"):
			h.Typeflag = tar.TypeLink
			h.Name, h.Linkname, _ = strings.Cut(word, "=>")
		default:
			h.Name, content, _ = strings.Cut(word, "=")
		}
		h.Size = int64(len(content))
		check(w.WriteHeader(h))
		must(io.WriteString(w, content))
	}
	check(w.Close())
	return b.Bytes()
}

// assemble compresses the layers with gzip and zstd in turn.
func assemble(architecture string, layers ...string) v1.Image {
	image := must(mutate.ConfigFile(empty.Image, &v1.ConfigFile{OS: "linux", Architecture: architecture}))
	for i, words := range layers {
		open := func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(packLayer(words))), nil }
		method := []compression.Compression{compression.GZip, compression.ZStd}[i%2]
		image = must(mutate.AppendLayers(image, must(tarball.LayerFromOpener(open, tarball.WithCompression(method)))))
	}
	return image
}

// assembleIndex gives each image a file with its architecture.
func assembleIndex(architectures ...string) v1.ImageIndex {
	var index v1.ImageIndex = empty.Index
	for _, a := range architectures {
		platform := &v1.Platform{OS: "linux", Architecture: a}
		index = mutate.AppendManifests(index, mutate.IndexAddendum{Add: assemble(a, "cpu="+a), Descriptor: v1.Descriptor{Platform: platform}})
	}
	return index
}

func newLoader(t *testing.T) Loader {
	return Loader{Cache: cache.Cache{Dir: t.TempDir(), LimitBytes: 2 << 20}, Dir: t.TempDir()}
}

func (l Loader) save(file string, images ...v1.Image) string {
	tagged := map[name.Tag]v1.Image{}
	for i, image := range images {
		tagged[must(name.NewTag(fmt.Sprintf("app:v%d", i+1)))] = image
	}
	check(tarball.MultiWriteToFile(filepath.Join(l.Dir, file), tagged))
	return "./" + file
}

// listFiles uses the notation of packLayer, and leaves out the directories that have entries.
func listFiles(dir vfs.LowerFile, prefix string) (words []string) {
	for _, base := range dir.Names() {
		file := dir.Child(base)
		switch info := file.Info(); {
		case info.Target != "":
			words = append(words, prefix+base+"->"+info.Target)
		case info.HostPath != "":
			content := make([]byte, info.Size)
			check(file.Fill(content, 0))
			words = append(words, prefix+base+"="+string(content))
		case len(file.Names()) == 0:
			words = append(words, prefix+base+"/")
		default:
			words = append(words, listFiles(file, prefix+base+"/")...)
		}
	}
	return words
}

func (l Loader) assertFiles(t *testing.T, reference, want string) *Image {
	t.Helper()
	image, err := l.Open(t.Context(), reference)
	require.NoError(t, err)
	assert.Equal(t, want, strings.Join(listFiles(image.Files.Top(), ""), " "))
	return image
}

func (l Loader) assertRefusal(t *testing.T, reference, want string) {
	t.Helper()
	_, err := l.Open(t.Context(), reference)
	assert.ErrorContains(t, err, want)
}

func TestLayersApplyInOrder(t *testing.T) {
	l := newLoader(t)
	for layers, want := range map[string]string{
		"./ ./a=1 /d/b=2 | a=3 d/ d/c=4":                    "a=3 d/b=2 d/c=4",
		"a=1 d/b=2 e/c=3 | .wh.a .wh.d e/.wh.c x/.wh.y":     "e/",
		"a=1 | a=2 .wh.a":                                   "a=2",
		"d/a=1 d/e/b=2 | d/e/c=3 d/.wh..wh..opq d/f=4":      "d/e/c=3 d/f=4",
		"d/a=1 | .wh.d | d/b=2":                             "d/b=2",
		"a=1 d/b=2 s->d | a/ d=3 d/.wh.b s/":                "a/ d=3 s/",
		"a=1 b=>a | c=>./b a=2 .wh.b":                       "a=2 c=1",
		"usr/bin/ bin->usr/bin usr/l->/bin | usr/l/sh=1":    "bin->usr/bin usr/bin/sh=1 usr/l->/bin",
		"a=1 s->a | s=2 A=3 \xff=4 .seedbed-index=harmless": ".seedbed-index=harmless A=3 a=1 s=2 \xff=4",
	} {
		l.assertFiles(t, l.save("a.tar", assemble("amd64", strings.Split(layers, "|")...)), want)
	}
}

func TestOwnersAndModesStayOffTheHost(t *testing.T) {
	l := newLoader(t)
	dir := l.assertFiles(t, l.save("a.tar", assemble("amd64", "d/", "d/a=1")), "d/a=1").Files.Top().Child("d")
	for _, info := range []vfs.LowerInfo{dir.Info(), dir.Child("a").Info()} {
		assert.Equal(t, "2600 7:8", fmt.Sprintf("%o %d:%d", info.Mode&permissionBits, info.UID, info.GID))
	}
	assert.Zero(t, must(os.Stat(dir.Child("a").Info().HostPath)).Mode()&^0o644)
}

func TestLayersCannotReachTheHost(t *testing.T) {
	l, outside := newLoader(t), t.TempDir()
	check(os.WriteFile(outside+"/kept", []byte("host"), 0o644))
	layer := fmt.Sprintf("a->%s b->%s%[1]s a/.wh.kept a/x=1 b/y=2 %[1]s/z=3", outside, strings.Repeat("../", 20))
	image := must(l.Open(t.Context(), l.save("a.tar", assemble("amd64", layer))))
	assert.Equal(t, []string{"x", "y", "z"}, image.Files.List(outside))
	l.assertRefusal(t, l.save("a.tar", assemble("amd64", "h=>"+outside+"/kept")), "is no file of the image")
	assert.Equal(t, []string{outside + "/kept"}, must(filepath.Glob(outside+"/*")))
}

func TestRefusedLayersLeaveNothingInTheCache(t *testing.T) {
	l := newLoader(t)
	for layer, want := range map[string]string{
		"d/../../a=1":                     `./a.tar: layer 2: "d/../../a": the path leaves the image's root`,
		"a->b b->a a/c=1":                 "too many levels",
		"first/b=2":                       "no directory",
		"d/ d/a=>d":                       "is no file",
		strings.Repeat("d/", 300):         "directories deep",
		strings.Repeat("d/ ", 600):        "limit of 2 MiB; raise SEEDBED_CACHE_SIZE",
		"a=" + strings.Repeat("0", 2<<20): "limit of 2 MiB",
	} {
		l.assertRefusal(t, l.save("a.tar", assemble("amd64", "first=1", layer)), want)
	}
	assert.Zero(t, must(l.Cache.Measure()).Bytes)
}

func TestLocalFormatsShareOneEntry(t *testing.T) {
	l := newLoader(t)
	var progress strings.Builder
	l.Progress = &progress
	check(must(layout.Write(l.Dir+"/nested", empty.Index)).AppendIndex(assembleIndex("arm64", "amd64")))
	must(layout.Write(l.Dir+"/flat", assembleIndex("arm64", "amd64")))
	var archive bytes.Buffer
	compressed := gzip.NewWriter(&archive)
	w := tar.NewWriter(compressed)
	check(w.AddFS(os.DirFS(l.Dir + "/nested")))
	check(w.Close())
	check(compressed.Close())
	check(os.WriteFile(l.Dir+"/oci.tgz", archive.Bytes(), 0o644))
	l.save("two.tar", assemble("amd64", "a=1"), assemble("amd64", "cpu=amd64"))
	for _, reference := range []string{"./oci.tgz", "./nested", "./flat", "./two.tar:app:v2", "./two.tar:v2"} {
		l.assertFiles(t, reference, "cpu=amd64")
	}
	assert.Equal(t, "unpacking the image ./oci.tgz into the cache\n", progress.String())
	assert.Equal(t, 1, must(l.Cache.Clean()).Images, "it is pinned")

	damaged := l.assertFiles(t, "./flat", "cpu=amd64").Files.Top().Child("cpu").Info().HostPath
	check(os.WriteFile(damaged, []byte("arm64"), 0o644))
	l.assertFiles(t, "./flat", "cpu=amd64")

	l.assertRefusal(t, "./two.tar", "several images")
	l.assertRefusal(t, "./two.tar:v3", `no image "v3"`)
}

func TestBadImagesAreExplained(t *testing.T) {
	l := newLoader(t)
	must(layout.Write(l.Dir+"/arm", assembleIndex("arm64", "s390x")))
	l.assertRefusal(t, "./arm", `only for "linux/arm64, linux/s390x"`)
	l.assertRefusal(t, l.save("a.tar", assemble("arm64")), "--platform linux/amd64")
	l.assertRefusal(t, "./missing.tar", "no such file")
	l.assertRefusal(t, ".", "use root")
	check(os.Truncate(l.Dir+"/a.tar", 100))
	l.assertRefusal(t, "./a.tar", "no complete tar archive")

	must(layout.Write(l.Dir+"/forged", assembleIndex("amd64")))
	layer := must(assemble("amd64", "cpu=amd64").Manifest()).Layers[0]
	check(os.WriteFile(l.Dir+"/forged/blobs/sha256/"+layer.Digest.Hex, packLayer("cpu=other"), 0o644))
	l.assertRefusal(t, "./forged", "layer 1: it does not match its digest")
}

func TestPulledImagesWorkOffline(t *testing.T) {
	l := newLoader(t)
	t.Setenv("DOCKER_CONFIG", l.Dir)
	check(os.WriteFile(l.Dir+"/config.json", []byte(`{"auths": {"unused": {}}}`), 0o600))
	handler := registry.New(registry.Logger(log.New(io.Discard, "", 0)))
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, password, _ := r.BasicAuth(); password != "p" {
			w.Header().Set("WWW-Authenticate", `Basic realm="test"`)
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		handler.ServeHTTP(w, r)
	}))
	defer server.Close()
	host := server.Listener.Addr().String()
	index := assembleIndex("arm64", "amd64")
	check(remote.WriteIndex(must(name.NewTag(host+"/app:v1")), index, remote.WithAuth(&authn.Basic{Username: "u", Password: "p"})))

	l.assertRefusal(t, host+"/app:v1", "credentials")
	check(os.WriteFile(l.Dir+"/config.json", fmt.Appendf(nil, `{"auths": {%q: {"username": "u", "password": "p"}}}`, host), 0o600))
	l.assertRefusal(t, host+"/app:v2", "check the name and the tag")
	l.assertRefusal(t, host+"/App", "lower case")
	digest := l.assertFiles(t, host+"/app:v1", "cpu=amd64").Digest
	assert.Equal(t, must(index.Digest()).String(), digest)

	server.Close()
	assert.Equal(t, digest, l.assertFiles(t, host+"/app:v1", "cpu=amd64").Digest)
	l.assertFiles(t, host+"/app@"+digest, "cpu=amd64")
}

func TestStopSignalsHaveSeveralSpellings(t *testing.T) {
	for text, want := range map[string]int{"SIGINT": 2, "winch": 28, "3": 3, "SIGRTMIN+3": 37, "RTMAX": 64, "SIG": 0, "65": 0, "HALT": 0} {
		got, err := parseSignal(text)
		assert.Equal(t, want, got, text)
		assert.Equal(t, want == 0, err != nil, text)
	}
}

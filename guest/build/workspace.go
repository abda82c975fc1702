package build

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/seedbed-sim/seedbed/internal/host/cache"
)

// usesWorkspaceVendor reports whether the go command takes all dependencies from the result of "go work vendor".
func (t *toolchain) usesWorkspaceVendor() bool {
	if t.goflags.mod != "" {
		return t.goflags.mod == "vendor"
	}
	list, _ := os.ReadFile(filepath.Join(filepath.Dir(t.gowork), "vendor", "modules.txt")) // most workspaces have none
	return bytes.HasPrefix(list, []byte("## workspace"))                                   // otherwise it belongs to a module in that directory
}

// copyWorkspace has the go command use a copy of go.work that means the same. It writes a go.work.sum beside the file that it uses,
// and nothing may change in the program's own folders.
func (t *toolchain) copyWorkspace(ctx context.Context) error {
	if t.usesWorkspaceVendor() {
		return nil // the directory must lie beside go.work, and the go command then needs no sums
	}
	work, err := t.readManifest(ctx, "work", t.gowork)
	if err != nil {
		return err
	}
	from := filepath.Dir(t.gowork)
	edit := []string{"edit", "-print"}
	for _, u := range work.Use {
		if !filepath.IsAbs(u.DiskPath) {
			edit = append(edit, "-dropuse="+u.DiskPath, "-use="+filepath.Join(from, u.DiskPath))
		}
	}
	for _, r := range work.Replace {
		if r.New.Version == "" && !filepath.IsAbs(r.New.Path) {
			old := r.Old.Path
			if r.Old.Version != "" {
				old += "@" + r.Old.Version
			}
			edit = append(edit, "-replace="+old+"="+filepath.Join(from, r.New.Path))
		}
	}
	text, err := t.runGo(ctx, "work", append(edit, t.gowork)...)
	if err != nil {
		return err
	}
	sums, err := os.ReadFile(t.gowork + ".sum")
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	entry, err := t.cache.acquire(cache.Workspaces, fmt.Appendf(nil, "%q %q", text, sums))
	if err != nil {
		return err
	}
	// Sums that the go command added last time are dropped: they cannot be told from damage, and it adds them again.
	if _, err := entry.Put("go.work.sum", sums); err != nil {
		return err
	}
	t.gowork, err = entry.Put("go.work", text)
	t.copiedWorkspace = true
	t.env = append(t.env, "GOWORK="+t.gowork)
	return err
}

// Package checkout puts other versions of a Go module into seedbed's cache: a git revision, or the module with another version of a
// dependency. It compiles nothing, and never changes the user's work tree, index or go.mod.
package checkout

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/seedbed-sim/seedbed/internal/host/cache"
)

// Tree is a directory in the cache, which is not evicted before Release.
type Tree struct {
	Dir   string
	entry *cache.Entry
}

// Release lets the cache evict the tree.
func (t *Tree) Release() { t.entry.Release() }

// Resolve returns the hash of the commit that a revision names in the repository of dir.
func Resolve(ctx context.Context, dir, revision string) (string, error) {
	if _, err := run(ctx, dir, nil, "git", "rev-parse", "--git-dir"); err != nil {
		return "", fmt.Errorf("the revision %s needs a git repository: %w", revision, err)
	}
	hash, err := run(ctx, dir, nil, "git", "rev-parse", "--verify", "--quiet", "--end-of-options", revision+"^{commit}")
	if err != nil {
		return "", fmt.Errorf("git knows no commit %q; name a branch, a tag or a hash, and fetch it if the clone is shallow", revision)
	}
	return hash, nil
}

// Revision checks out the whole repository of dir at a revision, and returns the directory that corresponds to dir.
func Revision(ctx context.Context, dir, revision string) (*Tree, error) {
	hash, err := Resolve(ctx, dir, revision)
	if err != nil {
		return nil, err
	}
	top, err := run(ctx, dir, nil, "git", "rev-parse", "--show-toplevel")
	if err != nil {
		return nil, err
	}
	prefix, err := run(ctx, dir, nil, "git", "rev-parse", "--show-prefix")
	if err != nil {
		return nil, err
	}
	tree, err := fill("revision", top+"\x00"+prefix+"\x00"+hash, func(to string) error {
		index := []string{"GIT_INDEX_FILE=" + to + ".index"}
		defer os.Remove(to + ".index")
		if _, err := run(ctx, top, index, "git", "read-tree", "--no-sparse-checkout", hash); err != nil {
			return err
		}
		if _, err := run(ctx, top, index, "git", "checkout-index", "--all", "--prefix="+to+"/"); err != nil {
			return err
		}
		if _, err := os.Stat(filepath.Join(to, prefix)); err != nil {
			return fmt.Errorf("the revision %s has no directory %s", revision, prefix)
		}
		root := ModuleRoot(filepath.Join(to, prefix))
		if inside, ok := strings.CutPrefix(root, to); ok {
			return anchorReplacements(ctx, to, root, filepath.Join(top, inside))
		}
		return nil // the go command says that there is no module
	})
	if err != nil {
		return nil, err
	}
	tree.Dir = filepath.Join(tree.Dir, prefix)
	return tree, nil
}

// Requires reports whether the module of dir requires the module that provides a package.
func Requires(ctx context.Context, dir, pkg string) bool {
	file, err := readModFile(ctx, dir)
	if err != nil {
		return false
	}
	for _, m := range file.Require {
		if pkg == m.Path || strings.HasPrefix(pkg, m.Path+"/") {
			return true
		}
	}
	return false
}

// WithDependency copies the module of dir, runs "go get query" in the copy, and returns the directory that corresponds to dir.
func WithDependency(ctx context.Context, dir, query string) (*Tree, error) {
	return copyModule(ctx, dir, "get", "--", query)
}

// copyModule copies the module of dir, and runs a go command that edits the copy's go.mod.
func copyModule(ctx context.Context, dir string, edit ...string) (*Tree, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	root, sum := ModuleRoot(dir), sha256.New()
	if err := walkModule(root, func(name string, content []byte) error {
		_, err := fmt.Fprintf(sum, "%q %x\n", name, sha256.Sum256(content))
		return err
	}); err != nil {
		return nil, err
	}
	tree, err := fill("module", fmt.Sprintf("%s\x00%s\x00%x", dir, edit, sum.Sum(nil)), func(to string) error {
		if err := walkModule(root, func(name string, content []byte) error {
			file := filepath.Join(to, name)
			return errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, content, 0o644))
		}); err != nil {
			return err
		}
		if err := anchorReplacements(ctx, to, to, root); err != nil {
			return err
		}
		if _, err := run(ctx, to, outsideWorkspace, "go", edit...); err != nil {
			return err
		}
		// This adds the requirements and checksums of the packages that the other version imports.
		_, err := run(ctx, to, outsideWorkspace, "go", "list", "-mod=mod", "-e", "-deps", "./...", "tool")
		return err
	})
	if err != nil {
		return nil, err
	}
	tree.Dir = filepath.Join(tree.Dir, strings.TrimPrefix(dir, root))
	return tree, nil
}

// Published returns a module that requires nothing but package@version, in which that package can be built.
func Published(ctx context.Context, query string) (*Tree, error) {
	return fill("module", query, func(to string) error {
		if _, err := run(ctx, to, outsideWorkspace, "go", "mod", "init", "version"); err != nil {
			return err
		}
		_, err := run(ctx, to, outsideWorkspace, "go", "get", "--", query)
		return err
	})
}

// ModuleRoot returns the closest directory at or above dir that has a go.mod, or "".
func ModuleRoot(dir string) string {
	dir, _ = filepath.Abs(dir)
	for ; !hasModFile(dir); dir = filepath.Dir(dir) {
		if dir == filepath.Dir(dir) {
			return ""
		}
	}
	return dir
}

func hasModFile(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, "go.mod"))
	return err == nil
}

// fill returns the cache's tree for a key. If there is none, write fills a directory, which becomes that tree once it is complete.
func fill(kind, key string, write func(to string) error) (*Tree, error) {
	sum := sha256.Sum256([]byte(key))
	entry, err := cache.Acquire(filepath.Join(cache.Cache{Dir: cache.Dir()}.Path(cache.Sources), fmt.Sprintf("%s-%x", kind, sum[:12])))
	if err != nil {
		return nil, err
	}
	defer entry.Lock()()
	tree := &Tree{filepath.Join(entry.Dir, "tree"), entry}
	if _, err := os.Stat(tree.Dir); err == nil {
		return tree, nil
	}
	partial, err := os.MkdirTemp(entry.Dir, "partial")
	if err == nil {
		defer os.RemoveAll(partial)
		if err = write(partial); err == nil {
			err = os.Rename(partial, tree.Dir)
		}
	}
	if err != nil {
		entry.Release()
		return nil, err
	}
	return tree, nil
}

// walkModule visits the files of a module, without nested modules, vendored code, hidden directories and seedbed's findings.
func walkModule(root string, visit func(name string, content []byte) error) error {
	return fs.WalkDir(os.DirFS(root), ".", func(name string, d fs.DirEntry, err error) error {
		path := filepath.Join(root, name)
		switch {
		case err != nil || name == ".":
			return err
		case d.IsDir() && (strings.HasPrefix(d.Name(), ".") || name == "vendor" || hasModFile(path) || isFindings(path)):
			return fs.SkipDir
		case !d.Type().IsRegular() || name == "go.work":
			return nil
		}
		content, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		return visit(name, content)
	})
}

func isFindings(dir string) bool {
	sources, _ := fs.Glob(os.DirFS(dir), "*.go")
	return filepath.Base(dir) == "findings" && len(sources) == 0
}

type modFile struct {
	Require []moduleVersion
	Replace []struct{ Old, New moduleVersion }
}

type moduleVersion struct{ Path, Version string }

func readModFile(ctx context.Context, dir string) (file modFile, err error) {
	text, err := run(ctx, dir, outsideWorkspace, "go", "mod", "edit", "-json")
	if err == nil {
		err = json.Unmarshal([]byte(text), &file)
	}
	return file, err
}

// anchorReplacements has the relative replace directives of a copied module point to where they do in the original, unless the copied
// tree has their target too.
func anchorReplacements(ctx context.Context, tree, copied, original string) error {
	file, err := readModFile(ctx, copied)
	if err != nil {
		return err
	}
	for _, r := range file.Replace {
		target := filepath.Join(copied, r.New.Path)
		if !strings.HasPrefix(r.New.Path, ".") || strings.HasPrefix(target+"/", tree+"/") && hasModFile(target) {
			continue
		}
		old := strings.TrimSuffix(r.Old.Path+"@"+r.Old.Version, "@")
		if _, err := run(ctx, copied, outsideWorkspace, "go", "mod", "edit", "-replace="+old+"="+filepath.Join(original, r.New.Path)); err != nil {
			return err
		}
	}
	return nil
}

var outsideWorkspace = []string{"GOWORK=off"}

// run returns the output of a command. Its error has what the command complained of.
func run(ctx context.Context, dir string, env []string, name string, args ...string) (string, error) {
	var complaints bytes.Buffer
	c := exec.CommandContext(ctx, name, args...)
	c.Dir, c.Stderr = dir, &complaints
	c.Env = append(c.Environ(), env...)
	output, err := c.Output()
	if err != nil && complaints.Len() > 0 {
		err = errors.New(strings.TrimSpace(complaints.String()))
	}
	if err != nil {
		return "", fmt.Errorf("%s %s: %w", name, args[0], err)
	}
	return strings.TrimSpace(string(output)), nil
}

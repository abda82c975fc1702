package compose

import (
	"cmp"
	"go/build"
	"io/fs"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
)

// goBuild is a main package with its build options.
type goBuild struct {
	dir           string // on the host
	name          string // of the executable, without -o
	tags, ldflags string
	usesCgo       bool
}

var (
	valuedGoFlags   = strings.Fields("o C p tags ldflags gcflags asmflags mod modfile installsuffix buildmode pgo pkgdir coverpkg")
	moduleDirective = regexp.MustCompile(`(?m)^module\s+"?([^\s"]+)`)
	linkerVariable  = regexp.MustCompile(`-X[ =]+'?([\w./-]+=[\w.:/+-]+)('|\s|$)`)
	majorVersion    = regexp.MustCompile(`/v\d+$`)
)

// resolveBuilds returns the main packages that the arguments of go build name. If the working directory was not copied as a whole,
// it is taken for the build's context.
func (s *stage) resolveBuilds(context string, args command) (builds []goBuild) {
	workdir := filepath.Join(cmp.Or(s.findOnHost("."), context), args.findValue("C"))
	moduleDir, modulePath := findModule(workdir)
	patterns := args.listOperands(valuedGoFlags...)
	if len(patterns) == 0 {
		patterns = []string{"."}
	}
	options := goBuild{tags: strings.Join(strings.Fields(args.findValue("tags")), ",")}
	options.ldflags = collect.Join(linkerVariable.FindAllStringSubmatch(args.findValue("ldflags"), -1), " ", func(m []string) string { return "-X " + m[1] })
	for _, pattern := range patterns {
		pattern, isRecursive := strings.CutSuffix(pattern, "/...")
		var name string
		if stem, namesFile := strings.CutSuffix(pattern, ".go"); namesFile {
			name = path.Base(stem)
			pattern = path.Dir(pattern)
		}
		dir := cmp.Or(s.findOnHost(path.Join(args.findValue("C"), pattern)), filepath.Join(workdir, pattern))
		if rest, isImportPath := cutDir(pattern, modulePath); isImportPath && modulePath != "" && !isDir(dir) {
			dir = filepath.Join(moduleDir, rest)
		}
		for _, main := range listMainPackages(dir) {
			if (isRecursive || main == dir) && !slices.ContainsFunc(builds, func(b goBuild) bool { return b.dir == main }) {
				options.dir = main
				options.name = cmp.Or(name, nameExecutable(main))
				builds = append(builds, options)
			}
		}
	}
	return builds
}

// findModule returns empty strings for a directory outside any module.
func findModule(dir string) (root, modulePath string) {
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if match := moduleDirective.FindStringSubmatch(readText(filepath.Join(dir, "go.mod"))); match != nil {
			return dir, match[1]
		}
	}
	return "", ""
}

func nameExecutable(dir string) string {
	if root, modulePath := findModule(dir); root == dir {
		dir = majorVersion.ReplaceAllString(modulePath, "")
	}
	return path.Base(dir)
}

var ignoredDir = regexp.MustCompile(`^([._].*|vendor|testdata|node_modules)$`)

// listMainPackages also descends into other modules, and skips what it cannot read.
func listMainPackages(root string) (dirs []string) {
	_ = filepath.WalkDir(root, func(dir string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.IsDir() {
			return nil
		}
		if dir != root && ignoredDir.MatchString(entry.Name()) {
			return fs.SkipDir
		}
		if pkg, _ := build.ImportDir(dir, 0); pkg.IsCommand() {
			dirs = append(dirs, dir)
		}
		return nil
	})
	return dirs
}

// invocation is the start of a Go program in a container.
type invocation struct {
	goBuild
	args     command
	workdir  string
	index    int         // among the container's commands
	previous *invocation // that has to exit first, or nil
}

// findProgram returns the Go program that a container runs last, or nil.
func (t *translator) findProgram(c *container) (last *invocation) {
	context := c.findOnHost(".")
	if c.Build != nil {
		context = c.Build.Context
	}
	if context == "" || c.Build == nil && !c.usesGo {
		return nil
	}
	c.recordBuilds(context, c.commands)
	shell := *c.stage
	for i, line := range c.commands {
		shell.followDirectory(line)
		if found := shell.matchProgram(context, line); found != nil {
			found.previous = last
			last = found
			last.index = i
		}
	}
	if last == nil {
		return t.guessProgram(c, context)
	}
	return last
}

var wrapperEnd = regexp.MustCompile(`(^--|exec|tini|dumb-init|entrypoint\S*|^\w+=.*|:\d+)$`)

func (s *stage) matchProgram(context string, line command) *invocation {
	if args, found := line.cutAfter("go", "run"); found {
		rest := args.skipFlags(valuedGoFlags...)
		rest = rest[min(1, len(rest)):]
		for len(rest) > 0 && path.Ext(rest[0]) == ".go" {
			rest = rest[1:]
		}
		if builds := s.resolveBuilds(context, args[:len(args)-len(rest)]); len(builds) == 1 {
			return &invocation{goBuild: builds[0], args: rest, workdir: s.workdir}
		}
	}
	if finiteCommand.MatchString(line.String()) || idleCommand.MatchString(line.String()) && !strings.Contains(path.Base(cmp.Or(line...)), "wait") {
		return nil
	}
	for i, word := range line { // wrappers such as tini and wait-for-it precede the program
		name := resolvePath(s.workdir, word)
		if _, isExact := s.binaries[name]; !isExact {
			if i > 0 && !wrapperEnd.MatchString(line[i-1]) { // an argument may happen to be a program's name
				continue
			}
			name = collect.Find(sortedKeys(s.binaries), func(name string) bool { return path.Base(name) == path.Base(word) })
		}
		if name != "" {
			return &invocation{goBuild: s.binaries[name], args: line[i+1:], workdir: s.workdir}
		}
	}
	return nil
}

var (
	// bareImage matches the images to which projects add a binary that they have built outside.
	bareImage = regexp.MustCompile(`^$|scratch|distroless|^(\S*/)?(alpine|busybox|debian|ubuntu|static|ubi\S*)\b`)
	// builder matches tools whose arguments are not the program's.
	builder = regexp.MustCompile(`^(air|reflex|CompileDaemon|fresh|modd|gow|dlv|make|task)$`)
)

// guessProgram goes by names where make, a release tool or a file watcher hides the build.
func (t *translator) guessProgram(c *container, context string) *invocation {
	if !c.usesGo && !bareImage.MatchString(c.base) || len(c.commands) == 0 {
		return nil
	}
	found := &invocation{workdir: c.workdir, index: len(c.commands) - 1}
	line := c.commands[found.index]
	if rest, replacesShell := line.cutAfter("exec"); replacesShell {
		line = rest
	}
	executable := path.Base(cmp.Or(line...))
	if executable == "go" || slices.Contains(line, "test") || len(line) > 0 && idleCommand.MatchString(line.String()) {
		return nil
	}
	if len(line) > 0 && !builder.MatchString(executable) {
		found.args = line[1:]
	}
	mains := listMainPackages(context)
	for _, name := range []string{executable, c.Name} {
		found.dir = cmp.Or(found.dir, collect.Find(mains, func(dir string) bool { return nameExecutable(dir) == name }))
	}
	if len(mains) == 1 && (c.usesGo || c.base == "" || c.base == "scratch") {
		found.dir = mains[0]
	}
	if found.dir == "" {
		return nil
	}
	t.notef(c.Name, "no go build names its package; check the guess %s", t.relativize(found.dir))
	return found
}

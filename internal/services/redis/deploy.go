package redis

import (
	"cmp"
	"crypto/sha256"
	_ "embed" // for the scripts
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/guest/service"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/services/realserver"
)

var (
	//go:embed scripts/redis.sh
	script string
	//go:embed scripts/defaults.conf
	defaultSettings string
	//go:embed scripts/overrides.conf
	overridingSettings string
)

const (
	scriptFile     = "seedbed/redis.sh"
	allPermissions = "~* &* +@all"
)

// callScript returns the command that calls a function of redis.sh.
func callScript(function string, args ...string) []string {
	return append([]string{"sh", "/" + scriptFile, function}, args...)
}

// Deploy implements realserver.Config.
func (c *Config) Deploy(name string, files fs.FS) (*realserver.Deployment, error) {
	b := groupBuilder{Group: newGroup(c.listServers(name))}
	field, advice := realserver.AdviseInstallation(c.Root, c.Image, "apt-get install redis-server or dnf install valkey", "redis:7")
	b.addStep(field, "check_installation", advice)
	b.addDirectives(c)
	if err := b.addInit(files, c.Init); err != nil {
		return nil, service.Errorf("init", "%v", err)
	}
	if _, listed := c.Users["default"]; listed || c.Password != "" { // after init, whose scripts therefore need no password
		b.addDirective("users.default", formatUser("default", User{Password: c.Password, Rules: c.Users["default"].Rules}))
	}
	b.Command = callScript("start_server", append(b.directives, "replica-announce-ip {name}")...)
	start := func(r *realserver.Run) *service.Instance { return startCluster(c, name, r) }
	d := &realserver.Deployment{Root: c.Root, Image: c.Image, Groups: []realserver.Group{b.Group}, Start: start}
	if c.Replicas > 0 {
		d.Groups = append(d.Groups, c.deploySentinels(name))
	} else {
		d.MootFaults = []string{failoverKind}
	}
	return d, nil
}

func newGroup(nodes []endpoint) realserver.Group {
	return realserver.Group{
		Nodes: collect.Map(nodes, func(e endpoint) string { return e.host }), User: "root", Workdir: "/data",
		Files: map[string]string{scriptFile: script, "seedbed/defaults.conf": defaultSettings, "seedbed/overrides.conf": overridingSettings},
	}
}

// groupBuilder writes the setup. Each field of the spec has steps of its own, so that an error names its line.
type groupBuilder struct {
	realserver.Group
	directives []string // lines of redis.conf; they are passed as arguments, which may have placeholders
}

func (b *groupBuilder) addStep(field, function string, args ...string) {
	b.Setup = append(b.Setup, realserver.SetupStep{Field: field, Command: callScript(function, args...)})
}

// addDirectives begins with the modules, since they define further settings and commands.
func (b *groupBuilder) addDirectives(c *Config) {
	for _, module := range c.Modules {
		b.addDirective("modules", "loadmodule "+module)
	}
	for _, name := range slices.Sorted(maps.Keys(c.Settings)) {
		b.addDirective("settings."+name, name+" "+cmp.Or(c.Settings[name], `""`))
	}
	for _, name := range slices.Sorted(maps.Keys(c.Users)) {
		if name != "default" {
			b.addDirective("users."+name, formatUser(name, c.Users[name]))
		}
	}
}

// addDirective has the setup start a server with all directives so far.
func (b *groupBuilder) addDirective(field, directive string) {
	b.directives = append(b.directives, directive)
	b.addStep(field, "check_directives", b.directives...)
}

// formatUser gives the password as a hash, which needs no quotes and cannot look like a placeholder.
func formatUser(name string, u User) string {
	password := "nopass"
	if u.Password != "" {
		password = fmt.Sprintf("#%x", sha256.Sum256([]byte(u.Password)))
	}
	return fmt.Sprintf("user %q on %s %s", name, password, strings.Join(strings.Fields(cmp.Or(u.Rules, allPermissions)), " "))
}

func (b *groupBuilder) addInit(files fs.FS, sources []string) error {
	var calls strings.Builder
	for _, source := range sources {
		names, err := listInitFiles(files, source)
		if err != nil {
			return err
		}
		for _, name := range names {
			content, err := fs.ReadFile(files, name)
			if err != nil {
				return err
			}
			function, text := prepareInitFile(name, string(content))
			file := fmt.Sprintf("seedbed/init/%d/%s", len(b.Files), path.Base(name))
			b.Files[file] = text
			fmt.Fprintln(&calls, function, realserver.QuoteWord("/"+file), realserver.QuoteWord(name))
		}
	}
	if len(sources) > 0 {
		b.Files["seedbed/init.sh"] = calls.String()
		b.addStep("init", "initialize", b.directives...)
	}
	return nil
}

// listInitFiles returns a file itself, and a directory's files in the order of their names.
func listInitFiles(files fs.FS, source string) (names []string, err error) {
	info, err := fs.Stat(files, source)
	if err != nil {
		return nil, fmt.Errorf("%w; name a file or a directory, relative to the spec", err)
	}
	if !info.IsDir() {
		return []string{source}, nil
	}
	entries, err := fs.ReadDir(files, source)
	for _, entry := range entries {
		if !entry.IsDir() && slices.Contains([]string{".redis", ".lua", ".sh"}, path.Ext(entry.Name())) {
			names = append(names, path.Join(source, entry.Name()))
		}
	}
	if err == nil && len(names) == 0 {
		err = fmt.Errorf("the directory %s has no .redis, .lua or .sh file", source)
	}
	return names, err
}

// prepareInitFile returns the function of redis.sh that applies a file, and that function's input.
func prepareInitFile(name, text string) (function, input string) {
	switch {
	case path.Ext(name) == ".sh":
		return "run_script", text
	case strings.HasPrefix(text, "#!lua name="):
		return "load_library", text
	case path.Ext(name) == ".lua":
		return "run_lua", text
	}
	// Every line gets a reply, so that the position of an error is its line number.
	var commands strings.Builder
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			line = "PING"
		}
		commands.WriteString(line + "\n")
	}
	return "run_commands", commands.String()
}

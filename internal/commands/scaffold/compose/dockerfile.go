package compose

import (
	"cmp"
	"encoding/json"
	"maps"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"
)

// stage is what is known of an image without building it.
type stage struct {
	base            string // the image that it derives from
	workdir         string
	env             map[string]string
	files           map[string]string  // the host's files and directories, by their path in the image
	binaries        map[string]goBuild // by their path in the image
	entrypoint, cmd command
	healthCheck     command
	usesGo          bool // it, or a stage that it copies from, has the Go toolchain
}

func newStage(base string) *stage {
	s := &stage{base: base, workdir: "/", env: map[string]string{}, files: map[string]string{}, binaries: map[string]goBuild{}}
	if strings.Contains(base, "golang") {
		s.workdir = "/go"
		s.usesGo = true
	}
	return s
}

func (s *stage) clone() *stage {
	c := *s
	c.env = maps.Clone(s.env)
	c.files = maps.Clone(s.files)
	c.binaries = maps.Clone(s.binaries)
	return &c
}

// findOnHost returns the source of a path in the image, or "". The innermost mapping wins.
func (s *stage) findOnHost(name string) string {
	name = resolvePath(s.workdir, name)
	for _, target := range slices.Backward(sortedKeys(s.files)) {
		if s.files[target] == "" { // an empty volume
			continue
		}
		rest, isBelow := cutDir(name, target)
		if source := filepath.Join(s.files[target], rest); isBelow && (isFile(source) || isDir(source)) {
			return source
		}
	}
	return ""
}

// cutDir returns a path relative to a directory that contains or equals it.
func cutDir(name, dir string) (rest string, isBelow bool) {
	rest, err := filepath.Rel(dir, name)
	return rest, err == nil && filepath.IsLocal(rest)
}

// dockerfile interprets the instructions that say where an image's files come from, and what it runs.
type dockerfile struct {
	*stage
	build  *types.BuildConfig
	args   map[string]string
	stages map[string]*stage // by name and by number
	count  int
}

var (
	commentLine  = regexp.MustCompile(`(?m)^[ \t]*(#.*)?\n`)
	continuation = regexp.MustCompile(`\\[ \t]*\n`)
	instruction  = regexp.MustCompile(`(?m)^[ \t]*(\w+)[ \t]+((?:--\S+[ \t]+)*)(<<(?s:.*?)\n[A-Z]+$|.*)`)
)

// readDockerfile returns the target stage of a build. It is empty if there is no Dockerfile.
func readDockerfile(build *types.BuildConfig) *stage {
	d := dockerfile{stage: newStage(""), build: build, args: map[string]string{"GOPATH": "/go"}, stages: map[string]*stage{}}
	text := cmp.Or(build.DockerfileInline, readText(resolvePath(build.Context, build.Dockerfile)))
	text = continuation.ReplaceAllString(commentLine.ReplaceAllString(text, ""), " ")
	for _, match := range instruction.FindAllStringSubmatch(text, -1) {
		d.applyInstruction(strings.ToUpper(match[1]), strings.Fields(match[2]), match[3])
	}
	return cmp.Or(d.stages[strings.ToLower(build.Target)], d.stage)
}

func (d *dockerfile) applyInstruction(name string, flags command, text string) {
	variables := maps.Clone(d.args)
	maps.Copy(variables, d.env)
	var words command
	line := command{"/bin/sh", "-c", text}
	script := splitScript(text, variables)
	if json.Unmarshal([]byte(text), &words) == nil {
		line = words
		script = []command{words}
	} else {
		for _, token := range dockerWord.FindAllString(text, -1) {
			words = append(words, expandWord(token, variables)...)
		}
	}
	switch {
	case name == "ENTRYPOINT":
		d.entrypoint = line
	case name == "CMD":
		d.cmd = line
	case len(words) == 0:
	case name == "FROM":
		d.beginStage(words)
	case name == "ARG":
		d.declareArgs(words)
	case name == "ENV":
		d.setVariables(words)
	case name == "WORKDIR":
		d.workdir = resolvePath(d.workdir, words[0])
	case name == "HEALTHCHECK":
		d.healthCheck = words[1:]
	case name == "COPY" || name == "ADD":
		for _, source := range words[:len(words)-1] {
			d.copyFiles(flags.findValue("from"), source, words[len(words)-1])
		}
	case name == "RUN":
		d.recordBuilds(d.build.Context, script)
	}
}

// dockerWord is a word outside RUN, where the shell's operators are ordinary characters.
var dockerWord = regexp.MustCompile(`(?:` + wordPart + `|\S)+`)

func (d *dockerfile) beginStage(words command) {
	d.stage = cmp.Or(d.stages[strings.ToLower(words[0])], newStage(words[0])).clone()
	d.stages[strconv.Itoa(d.count)] = d.stage
	d.count++
	if len(words) > 1 { // IMAGE AS NAME
		d.stages[strings.ToLower(words[len(words)-1])] = d.stage
	}
}

func (d *dockerfile) declareArgs(words command) {
	for _, word := range words {
		name, value, _ := strings.Cut(word, "=")
		d.args[name] = cmp.Or(d.build.Args.ToMapping()[name], value, d.args[name])
	}
}

func (d *dockerfile) setVariables(words command) {
	if !strings.Contains(words[0], "=") { // ENV NAME VALUE
		words = command{words[0] + "=" + words[1:].String()}
	}
	for _, word := range words {
		name, value, _ := strings.Cut(word, "=")
		d.env[name] = value
	}
}

// directoryTarget matches the targets of COPY that are directories in any image.
var directoryTarget = regexp.MustCompile(`(/|^\.|/\.|/s?bin|^/etc|initdb\.d)$`)

func (d *dockerfile) copyFiles(from, source, target string) {
	isDirectory := directoryTarget.MatchString(target) || target == d.workdir
	target = resolvePath(d.workdir, target)
	placeFile := func(name string) string {
		if isDirectory {
			return path.Join(target, path.Base(name))
		}
		return target
	}
	var sources []string
	if from == "" {
		sources, _ = filepath.Glob(filepath.Join(d.build.Context, source))
	} else if other := d.stages[strings.ToLower(from)]; other != nil {
		d.usesGo = d.usesGo || other.usesGo
		source = path.Join("/", source)
		for _, name := range sortedKeys(other.binaries) {
			if matches, _ := path.Match(source, name); matches {
				d.binaries[placeFile(name)] = other.binaries[name]
			} else if rest, isBelow := cutDir(name, source); isBelow {
				d.binaries[path.Join(target, rest)] = other.binaries[name]
			}
		}
		if _, isBinary := other.binaries[source]; !isBinary {
			sources = []string{other.findOnHost(source)}
		}
	}
	for _, name := range sources {
		if isDir(name) {
			d.files[target] = name
		} else if isFile(name) {
			d.files[placeFile(name)] = name
		}
	}
}

// recordBuilds adds the outputs of go build and go install.
func (s *stage) recordBuilds(context string, script []command) {
	shell := *s // cd lasts until the end of the script
	for _, c := range script {
		shell.followDirectory(c)
		args, builds := c.cutAfter("go", "build")
		output := cmp.Or(args.findValue("o"), ".")
		if !builds {
			args, builds = c.cutAfter("go", "install")
			output = cmp.Or(s.env["GOBIN"], "/go/bin") + "/"
		}
		if !builds {
			continue
		}
		s.usesGo = true
		list := shell.resolveBuilds(context, args)
		for _, build := range list {
			name := resolvePath(shell.workdir, output)
			if directoryTarget.MatchString(output) || len(list) > 1 {
				name = path.Join(name, build.name)
			}
			build.usesCgo = s.env["CGO_ENABLED"] == "1" || slices.Contains(c, "CGO_ENABLED=1")
			s.binaries[name] = build
		}
	}
}

func (s *stage) followDirectory(c command) {
	if len(c) == 2 && c[0] == "cd" {
		s.workdir = resolvePath(s.workdir, c[1])
	}
}

package compose

import (
	"cmp"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
)

// command is the words of a simple command.
type command []string

const wordPart = `'[^']*'|"(?:\\.|[^"\\])*"|\\.|\$\([^)]*\)|\$\{[^}]*\}|\$\w*|[<>]&|[^\s;&|()'"\\$<>]+|[<>]`

var (
	shellWordPart = regexp.MustCompile(wordPart)
	shellToken    = regexp.MustCompile(`#.*|[;&|()\n]|(?:` + wordPart + `)+`)
	shellName     = regexp.MustCompile(`^(ba|a|da)?sh$`)
	scriptFlag    = regexp.MustCompile(`^-[a-z]*c[a-z]*$`)
	redirection   = regexp.MustCompile(`^\d?[<>]`)
)

// splitScript returns the simple commands of a shell script, with variables expanded. It ignores control flow.
func splitScript(script string, env map[string]string) []command {
	commands := []command{nil}
	isRedirected := false
	for _, token := range shellToken.FindAllString(strings.ReplaceAll(script, "\\\n", " "), -1) {
		last := &commands[len(commands)-1]
		switch {
		case strings.ContainsAny(token[:1], "#;&|()\n"):
			commands = append(commands, nil)
			isRedirected = false
		case isRedirected || redirection.MatchString(token):
			isRedirected = true
		default:
			*last = append(*last, expandWord(token, env)...)
		}
	}
	return slices.DeleteFunc(commands, func(c command) bool { return len(c) == 0 })
}

func expandWord(token string, env map[string]string) []string {
	word := shellWordPart.ReplaceAllStringFunc(token, func(part string) string {
		switch part[0] {
		case '\'':
			return part[1 : len(part)-1]
		case '\\':
			return part[1:]
		case '"':
			part = strings.ReplaceAll(part[1:len(part)-1], `\"`, `"`)
		}
		return expandVariables(part, env)
	})
	if token[0] == '$' {
		return strings.Fields(word)
	}
	return []string{word}
}

// allArguments stays unexpanded until a script's arguments are known.
const allArguments = "$@"

func expandVariables(text string, env map[string]string) string {
	return os.Expand(text, func(reference string) string {
		if reference == "@" {
			return allArguments
		}
		name, fallback, _ := strings.Cut(reference, "-")
		return cmp.Or(env[strings.TrimSuffix(name, ":")], fallback)
	})
}

// listCommands returns what a command line runs, looking into sh -c and into the scripts among the container's files.
func (s *stage) listCommands(line command, depth int) (commands []command) {
	const maxDepth = 3 // a script may run itself
	script, args := s.findScript(line)
	if script == "" || depth == maxDepth {
		return []command{line}
	}
	for _, c := range splitScript(script, s.env) {
		if i := slices.Index(c, allArguments); i >= 0 {
			c = slices.Concat(c[:i], args, c[i+1:])
		}
		commands = append(commands, s.listCommands(c, depth+1)...)
	}
	return commands
}

func (s *stage) findScript(line command) (script string, args command) {
	if script := s.findWatchedScript(line); script != "" {
		return script, nil
	}
	if len(line) > 1 && shellName.MatchString(path.Base(line[0])) {
		line = line[1:]
		if i := slices.IndexFunc(line, scriptFlag.MatchString); i >= 0 && i+1 < len(line) {
			return line[i+1], nil
		}
	}
	if len(line) == 0 || path.Ext(line[0]) != ".sh" || strings.HasPrefix(path.Base(line[0]), "wait") {
		return "", nil
	}
	return readText(cmp.Or(s.findOnHost(line[0]), s.findOnHost("/usr/local/bin/"+line[0]))), line[1:]
}

var (
	airCommand = regexp.MustCompile(`(?m)^\s*(?:cmd|bin)\s*=\s*"(.*)"`)
	goCommand  = regexp.MustCompile(`\bgo (run|build) [^'"\n]*`)
)

// findWatchedScript returns the commands that a file watcher runs after each change, or "".
func (s *stage) findWatchedScript(line command) string {
	switch path.Base(cmp.Or(line...)) {
	case "CompileDaemon":
		return cmp.Or(line.findValue("build"), "go build") + "\n" + line.findValue("command")
	case "air":
		config := readText(s.findOnHost(cmp.Or(line.findValue("c"), ".air.toml")))
		return collect.Join(airCommand.FindAllStringSubmatch(config, -1), "\n", func(match []string) string { return match[1] })
	case "reflex", "nodemon", "watchexec":
		return goCommand.FindString(line.String() + "\n" + readText(s.findOnHost(line.findValue("c", "config"))))
	}
	return ""
}

// listValues returns the values of a flag, written with one dash or two, and with or without "=".
func (c command) listValues(names ...string) (values []string) {
	for i, word := range c {
		name, value, hasValue := strings.Cut(strings.TrimLeft(word, "-"), "=")
		switch {
		case !strings.HasPrefix(word, "-") || !slices.Contains(names, name):
		case hasValue:
			values = append(values, value)
		case i+1 < len(c):
			values = append(values, c[i+1])
		}
	}
	return values
}

func (c command) findValue(names ...string) string { return cmp.Or(c.listValues(names...)...) }

// cutAfter returns the words that follow a sequence of words, of which the first may have a directory.
func (c command) cutAfter(first string, rest ...string) (after command, found bool) {
	for i := range len(c) - len(rest) {
		end := i + 1 + len(rest)
		if path.Base(c[i]) == first && slices.Equal(c[i+1:end], rest) {
			return c[end:], true
		}
	}
	return nil, false
}

// skipFlags returns the words from the first operand on. valued lists the flags that take the next word.
func (c command) skipFlags(valued ...string) command {
	for len(c) > 0 && strings.HasPrefix(c[0], "-") {
		if len(c) > 1 && slices.Contains(valued, strings.TrimLeft(c[0], "-")) {
			c = c[1:]
		}
		c = c[1:]
	}
	return c
}

func (c command) listOperands(valued ...string) (operands []string) {
	for c = c.skipFlags(valued...); len(c) > 0; c = c[1:].skipFlags(valued...) {
		operands = append(operands, c[0])
	}
	return operands
}

func (c command) String() string { return strings.Join(c, " ") }

// idleCommand matches commands that only wait, print or steer a script, so that nothing is lost without them.
var idleCommand = regexp.MustCompile(`^((do|then|else|exec) )?(\S*/)?` +
	`(echo|printf|sleep|set|cd|exit|true|until|while|if|fi|do|done|then|else|nc|pg_isready|cub|tail|wait\S*|go (mod|build|install|get)|mc (alias|config|ready))( |$)|` +
	`^$| --(list|describe)\b`)

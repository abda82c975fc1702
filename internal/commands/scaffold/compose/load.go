package compose

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/cli"
	"github.com/compose-spec/compose-go/v2/loader"
	"github.com/compose-spec/compose-go/v2/template"
	"github.com/compose-spec/compose-go/v2/types"
	"github.com/sirupsen/logrus"
	"go.yaml.in/yaml/v3"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
)

// FindFiles returns the compose files of a directory, in the order in which they are merged. Unlike Docker, it does not search the
// parent directories.
func FindFiles(dir string) []string {
	list := os.Getenv("COMPOSE_FILE")
	// Read reports a broken .env, which is of no concern in a directory without a compose file.
	if o, err := cli.NewProjectOptions(nil, cli.WithWorkingDirectory(dir), cli.WithEnvFiles(), cli.WithDotEnv); err == nil {
		list = cmp.Or(list, o.Environment["COMPOSE_FILE"])
	}
	locate := func(name string) string { return resolvePath(dir, name) }
	if list != "" {
		return collect.Map(filepath.SplitList(list), locate)
	}
	var files []string
	for _, names := range [][]string{cli.DefaultFileNames, cli.DefaultOverrideFileNames} {
		file := collect.Find(collect.Map(names, locate), isFile)
		if file == "" {
			break
		}
		files = append(files, file)
	}
	return files
}

func (t *translator) loadProject(files []string) (*types.Project, error) {
	logrus.SetOutput(io.Discard) // compose-go warns of obsolete syntax, and of the unset variables that substitute notes
	options, err := cli.NewProjectOptions(files,
		cli.WithName("seedbed"), cli.WithOsEnv, cli.WithEnvFiles(t.findDotEnv(files[0])...), cli.WithDotEnv, cli.WithDefaultProfiles(),
		cli.WithoutEnvironmentResolution, cli.WithoutLabelsResolution,
		cli.WithLoadOptions(func(o *loader.Options) {
			if o.Interpolate != nil { // it is nil while the files are only located
				o.Interpolate.Substitute = t.substitute
			}
		}))
	if err != nil {
		return nil, err
	}
	project, err := options.LoadProject(context.Background())
	if err != nil {
		return nil, locateError(files, err)
	}
	if len(project.Services) == 0 {
		if profiles := slices.Sorted(slices.Values(project.DisabledServices.GetProfiles())); len(profiles) > 0 {
			return nil, fmt.Errorf("%s: every service has a profile; set COMPOSE_PROFILES to some of %s", files[0], strings.Join(profiles, ","))
		}
		return nil, fmt.Errorf("%s: there is no service; for example: services: {db: {image: postgres}}", files[0])
	}
	for _, s := range project.Services {
		for i := range s.EnvFiles {
			file := &s.EnvFiles[i]
			if !file.Required {
				continue
			}
			file.Path = t.findEnvFile(file.Path)
			file.Required = false
			if !isFile(file.Path) {
				t.notef(s.Name, "env_file %s does not exist", t.relativize(file.Path))
			}
		}
	}
	return project.WithServicesEnvironmentResolved(true)
}

// findDotEnv returns the files with variables for interpolation.
func (t *translator) findDotEnv(composeFile string) []string {
	dir, _ := filepath.Abs(filepath.Dir(composeFile))
	return collect.Filter([]string{t.findEnvFile(filepath.Join(dir, ".env")), filepath.Join(t.dir, ".env")}, isFile)
}

// findEnvFile falls back to the template of a file that projects keep out of version control.
func (t *translator) findEnvFile(file string) string {
	candidates := []string{file}
	dir, name := filepath.Split(file)
	for _, word := range []string{"example", "sample", "dist", "template"} {
		candidates = append(candidates, file+"."+word, file+"-"+word, file+"_"+word, dir+word+name, dir+strings.TrimPrefix(name, ".")+"."+word)
	}
	found := collect.Find(candidates, isFile)
	if found != "" && found != file {
		t.notef(t.relativize(file), "does not exist, so %s was read", t.relativize(found))
	}
	return cmp.Or(found, file)
}

// substitute interpolates as compose does. It notes values from the shell, since they may be secrets and a spec gets committed.
func (t *translator) substitute(text string, lookUp template.Mapping) (string, error) {
	return template.Substitute(text, func(name string) (string, bool) {
		value, isSet := lookUp(name)
		hasDefault := regexp.MustCompile(`\{` + regexp.QuoteMeta(name) + `[-:+]`).MatchString(text)
		switch {
		case name == "PWD":
			return t.dir, true
		case !isSet && !hasDefault:
			t.notef("$"+name, "is not set, and was left empty")
		default:
			t.noteShellVariable(name, value)
		}
		return value, isSet
	})
}

func (t *translator) noteShellVariable(name, value string) {
	if value != "" && value == os.Getenv(name) {
		t.notef("$"+name, "has the value from your shell; check it before you commit the spec")
	}
}

// compose-go's errors have neither types nor lines, but they name a path or a service, and quote the offending word.
var (
	errorPath    = regexp.MustCompile(`\b(services|volumes|networks|configs|secrets)([.\[][\w.\[\]-]+| must)|service "[^"]+"`)
	errorWord    = regexp.MustCompile(`['"]([^'"]+)['"]|(\S+)$`)
	pathElement  = regexp.MustCompile(`[\w-]+`)
	syntaxPrefix = regexp.MustCompile(`^yaml: (line \d+: )?`)
	syntaxError  = regexp.MustCompile(`line (\d+): (.*)`)
)

// locateError prefixes an error of compose-go with the file and the line that fit it best.
func locateError(files []string, cause error) error {
	message := strings.TrimSuffix(strings.Join(strings.Fields(cause.Error()), " "), ": invalid compose project")
	for _, file := range files {
		absolute, _ := filepath.Abs(file)
		if rest, found := strings.CutPrefix(message, "validating "+absolute+": "); found {
			message = rest
			files = []string{file}
		}
	}
	place := files[0]
	bestDepth := 0
	for _, file := range files {
		root, err := parseYAML(file)
		if err != nil {
			return err
		}
		if line, depth := findErrorLine(root, message); depth > bestDepth {
			place = fmt.Sprintf("%s:%d", file, line)
			bestDepth = depth
		}
	}
	message = strings.Replace(message, "false schema", "is an unknown field; check its spelling and indentation", 1)
	return fmt.Errorf("%s: %s", place, message)
}

func parseYAML(file string) (*yaml.Node, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	var document yaml.Node
	err = yaml.Unmarshal(text, &document)
	if err != nil {
		return nil, fmt.Errorf("%s:%d: invalid YAML: %s", file, findSyntaxError(text), syntaxPrefix.ReplaceAllString(err.Error(), ""))
	}
	if len(document.Content) == 0 || document.Content[0].Kind != yaml.MappingNode {
		err = errors.New("a compose file is a mapping; for example: services: {db: {image: postgres}}")
	}
	if err == nil {
		err = document.Decode(new(any)) // finds duplicate keys
	}
	if err == nil {
		return document.Content[0], nil
	}
	if match := syntaxError.FindStringSubmatch(err.Error()); match != nil {
		return nil, fmt.Errorf("%s:%s: invalid YAML: %s", file, match[1], match[2])
	}
	return nil, fmt.Errorf("%s: %w", file, err)
}

// findSyntaxError returns the line after the longest valid prefix. The parser names the start of the enclosing block, if any line.
func findSyntaxError(text []byte) (line int) {
	const maxLines = 2000 // each prefix is parsed anew
	lines := slices.Collect(bytes.Lines(text))
	valid := min(len(lines)-1, maxLines)
	for valid > 0 && yaml.Unmarshal(slices.Concat(lines[:valid]...), new(yaml.Node)) != nil {
		valid--
	}
	return valid + 1
}

// findErrorLine follows a message's path as far as it exists, and then looks for its words. depth counts the matches.
func findErrorLine(node *yaml.Node, message string) (line, depth int) {
	path := errorPath.FindString(message)
	for _, key := range pathElement.FindAllString(strings.Replace(path, `service "`, "services.", 1), -1) {
		for pair := range slices.Chunk(node.Content, 2) {
			if node.Kind == yaml.MappingNode && pair[0].Value == key {
				line = pair[0].Line
				node = pair[1]
				depth++
				break
			}
		}
	}
	for _, match := range errorWord.FindAllStringSubmatch(strings.Replace(message, path, "", 1), -1) {
		if found := findScalar(node, match[1]+match[2]); found != nil {
			return found.Line, depth + 1
		}
	}
	return line, depth
}

func findScalar(node *yaml.Node, word string) *yaml.Node {
	if node.Value == word || slices.Contains(strings.Split(node.Value, ":"), word) {
		return node
	}
	for _, child := range node.Content {
		if found := findScalar(child, word); found != nil {
			return found
		}
	}
	return nil
}

func isFile(name string) bool {
	info, err := os.Stat(name)
	return err == nil && info.Mode().IsRegular()
}

func isDir(name string) bool {
	info, err := os.Stat(name)
	return err == nil && info.IsDir()
}

func resolvePath(dir, name string) string {
	if filepath.IsAbs(name) {
		return filepath.Clean(name)
	}
	return filepath.Join(dir, name)
}

// readText returns "" for a file that cannot be read.
func readText(name string) string {
	if !isFile(name) {
		return ""
	}
	text, _ := os.ReadFile(name)
	return strings.ReplaceAll(strings.TrimPrefix(string(text), "\ufeff"), "\r\n", "\n")
}

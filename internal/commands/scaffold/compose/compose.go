// Package compose translates a Docker Compose project into a cluster spec. It builds and pulls nothing: it recognizes servers by the
// names of their images and Go programs by their Dockerfiles, and notes whatever it leaves out.
package compose

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
)

// Read translates the files that FindFiles has returned into a spec for dir.
func Read(dir string, files []string) (*Spec, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	t := &translator{Spec: &Spec{dir: dir, published: map[int]string{}}, moved: map[string]string{}}
	t.project, err = t.loadProject(files)
	if err != nil {
		return nil, err
	}
	for name, s := range t.project.DisabledServices {
		t.notef(name, "left out; COMPOSE_PROFILES=%s enables it", cmp.Or(s.Profiles...))
	}
	for _, name := range t.project.ServiceNames() {
		t.containers = append(t.containers, t.inspectContainer(t.project.Services[name]))
	}
	t.addServices()
	for _, c := range t.containers {
		if c.service == nil && !t.absorbJob(c) && !t.omitCompanion(c) {
			t.addGroup(c)
		}
	}
	for _, c := range t.containers {
		t.publishPorts(c)
		if c.group != nil {
			c.firstGroup.After = t.listAwaitedGroups(c)
		}
	}
	slices.Sort(t.Notes)
	return t.Spec, nil
}

type translator struct {
	*Spec
	project    *types.Project
	containers []*container      // sorted by name
	moved      map[string]string // the replacements of HOST:PORT addresses at which nothing listens in the simulation
}

// container is a service of the compose file. Its stage has the compose file's overrides applied.
type container struct {
	types.ServiceConfig
	*stage
	commands []command
	program  *invocation // nil unless it runs a Go program of the project
	mounts   []string    // the keys of files that the compose file adds

	// At most one of these is set. Several containers can become one service.
	service *Service
	group   *Group

	firstGroup *Group // group, or the first of the jobs that precede its program
}

func (t *translator) inspectContainer(config types.ServiceConfig) *container {
	c := &container{ServiceConfig: config, stage: newStage(config.Image)}
	for _, name := range t.project.ServiceNames() { // one service may build the image of several
		if other := t.project.Services[name]; c.Image != "" && other.Image == c.Image {
			c.Build = cmp.Or(c.Build, other.Build)
		}
	}
	if c.Build != nil {
		c.stage = readDockerfile(c.Build)
		maps.DeleteFunc(c.env, func(name, _ string) bool { return buildVariable.MatchString(name) })
	}
	for name, value := range c.Environment.ToMapping() {
		c.env[name] = value
		t.noteShellVariable(name, value)
	}
	c.workdir = cmp.Or(c.WorkingDir, c.workdir)
	if c.Entrypoint != nil {
		c.entrypoint = command(c.Entrypoint)
		c.cmd = nil
	}
	if c.Command != nil {
		c.cmd = command(c.Command)
	}
	t.mountFiles(c)
	c.commands = c.listCommands(slices.Concat(c.entrypoint, c.cmd), 0)
	c.program = t.findProgram(c)
	return c
}

var buildVariable = regexp.MustCompile(`^(PATH|CGO_\w+|GO(OS|ARCH|PATH|BIN|PROXY|FLAGS|111MODULE|PRIVATE|CACHE))$`)

// mountFiles maps volumes to "", an empty directory. Docker also creates one for a missing source.
func (t *translator) mountFiles(c *container) {
	mount := func(target, source string) {
		target = path.Join("/", target)
		c.files[target] = source
		c.mounts = append(c.mounts, target)
	}
	for _, v := range c.Volumes {
		switch {
		case v.Type != types.VolumeTypeBind:
			mount(v.Target, c.findOnHost(v.Target))
		case !t.isInProject(v.Source):
		case isFile(v.Source) || isDir(v.Source):
			mount(v.Target, v.Source)
		case path.Ext(v.Target) != "":
			t.notef(c.Name, "%s is not mounted: %s does not exist", v.Target, t.relativize(v.Source))
		default:
			mount(v.Target, "")
		}
	}
	mountObject := func(target, source string) {
		if isFile(source) {
			mount(target, source)
		} else {
			t.notef(c.Name, "%s has no source file; write one, and add it to the spec", target)
		}
	}
	for _, config := range c.Configs {
		mountObject(cmp.Or(config.Target, config.Source), t.project.Configs[config.Source].File)
	}
	for _, secret := range c.Secrets {
		mountObject(resolvePath("/run/secrets", cmp.Or(secret.Target, secret.Source)), t.project.Secrets[secret.Source].File)
	}
}

// isInProject tells sources from the state of this host, such as Docker's socket and module caches.
func (t *translator) isInProject(name string) bool {
	root := t.dir
	for dir := root; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if isFile(filepath.Join(dir, "go.mod")) {
			root = dir
		}
		if git := filepath.Join(dir, ".git"); isDir(git) || isFile(git) {
			root = dir
			break
		}
	}
	_, isBelow := cutDir(name, root)
	return isBelow
}

// findVariable returns the first of some variables that is set, directly or by the convention NAME_FILE.
func (c *container) findVariable(names ...string) (value string) {
	for _, name := range names {
		value = cmp.Or(value, c.env[name], strings.TrimSpace(readText(c.findOnHost(c.env[name+"_FILE"]))))
	}
	return value
}

var imageVersion = regexp.MustCompile(`(:[^/@]*)?(@.*)?$`)

// repository is the image without its tag.
func (c *container) repository() string { return imageVersion.ReplaceAllString(c.base, "") }

// listHostNames returns the names under which others reach a container, beginning with its own.
func (t *translator) listHostNames(c *container) []string {
	names := []string{c.ContainerName, c.Hostname}
	for _, network := range c.Networks {
		if network != nil {
			names = append(names, network.Aliases...)
		}
	}
	for _, other := range t.containers {
		for _, link := range other.Links {
			if target, alias, _ := strings.Cut(link, ":"); target == c.Name {
				names = append(names, alias)
			}
		}
	}
	names = slices.DeleteFunc(names, func(name string) bool { return name == "" || name == "localhost" || t.findContainer(name) != nil })
	slices.Sort(names)
	return append([]string{c.Name}, slices.Compact(names)...)
}

func (t *translator) findContainer(name string) *container {
	return collect.Find(t.containers, func(c *container) bool { return c.Name == name })
}

// mentionedHost skips the scheme and the user of a URL, which are often the name of another container too.
var mentionedHost = regexp.MustCompile(`(?:[\w:]+://)?(?:[^\s@]*@)?([\w.-]+)(?:[:/][^\s,]*)?`)

// mentions reports whether a container's commands or variables name another.
func (t *translator) mentions(c, other *container) bool {
	text := slices.Concat(slices.Concat(c.commands...), slices.Collect(maps.Values(c.env))).String()
	names := t.listHostNames(other)
	return slices.ContainsFunc(mentionedHost.FindAllStringSubmatch(text, -1), func(m []string) bool { return slices.Contains(names, m[1]) })
}

func (c *container) dependsOn(other *container) bool {
	_, depends := c.DependsOn[other.Name]
	return depends
}

// toolImage matches user interfaces and monitoring, which no guarantee of an application depends on.
var toolImage = regexp.MustCompile(`(^|/)(adminer|pgadmin4?|pgweb|kafdrop|akhq|kowl|console|kafka-manager|cmak|.*control-center|.*[-_]ui|` +
	`redisinsight|redis-commander|asynqmon|riverui|mongo-express|kibana|.*-dashboards|prometheus|alertmanager|cadvisor|.*[-_]exporter|zipkin|` +
	`opentelemetry-collector.*|(grafana|jaegertracing|portainer)/.*)$`)

// omitCompanion reports whether a container is of no use in a simulation.
func (t *translator) omitCompanion(c *container) bool {
	isUsed := slices.ContainsFunc(t.containers, func(other *container) bool { return other.program != nil && t.mentions(other, c) })
	switch {
	case c.GetScale() == 0:
		t.notef(c.Name, "left out: it has no replicas")
	case c.program != nil:
		return false
	case toolImage.MatchString(c.repository()) && isUsed:
		t.notef(c.Name, "left out: it is monitoring; turn that off in the programs, which cannot resolve its name")
	case toolImage.MatchString(c.repository()):
		t.notef(c.Name, "left out: it is a user interface or monitoring")
	case strings.HasSuffix(c.repository(), "zookeeper") && t.findService(kafkaKind) != nil && !isUsed:
		t.notef(c.Name, "left out: the simulated Kafka needs no ZooKeeper")
	default:
		return false
	}
	return true
}

// publishPorts records the ports by which a program on the host reaches a container.
func (t *translator) publishPorts(c *container) {
	if c.service != nil && c.NetworkMode == "host" {
		t.published[c.service.port] = c.service.address()
	}
	for _, port := range c.Ports {
		address := fmt.Sprintf("%s:%d", c.Name, port.Target)
		local := cmp.Or(parseNumber(port.Published), int(port.Target))
		switch {
		case port.Protocol == "udp":
		case t.published[local] != "":
			t.notef(c.Name, "port %d of localhost already leads to %s", local, t.published[local])
		case c.group != nil:
			t.published[local] = address
		case c.service == nil:
		case c.isReplica() && t.moved[address] != "":
			t.published[local] = t.moved[address]
		case int(port.Target) == c.service.port || t.moved[address] != "":
			t.published[local] = c.service.address()
		}
	}
}

// listAwaitedGroups looks through containers that were left out. It omits services, for which programs need not be told to wait.
func (t *translator) listAwaitedGroups(c *container) (names []string) {
	for _, other := range collect.Filter(t.containers, c.dependsOn) {
		if other.group != nil {
			names = append(names, other.Name)
		} else {
			names = append(names, t.listAwaitedGroups(other)...)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// parseNumber returns 0 for anything else.
func parseNumber(text string) int {
	n, _ := strconv.Atoi(text)
	return n
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

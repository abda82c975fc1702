package compose

import (
	"cmp"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
)

func (t *translator) addGroup(c *container) {
	g := &Group{Name: c.Name, Aliases: t.listHostNames(c)[1:], Env: map[string]string{}, Files: map[string]string{}}
	switch {
	case c.program != nil:
		t.setProgram(g, c)
	case c.usesGo:
		t.notef(c.Name, "left out: it runs no main package that init can find; add a group with its program")
		return
	default:
		t.setImage(g, c)
	}
	for name, value := range c.env {
		g.Env[name] = t.replaceAddresses(value)
	}
	g.Nodes.count = c.GetScale()
	g.Independent = g.Nodes.count > 1
	if strings.TrimRight(c.Name, "0123456789") != c.Name || t.findContainer(c.Name+"1") != nil { // node1 must not become node11
		g.Nodes.name = c.Name
	}
	if c.StopGracePeriod != nil {
		g.GracePeriod = c.StopGracePeriod.String()
	}
	if len(c.Ports) > 0 {
		g.Port = int(c.Ports[0].Target)
	}
	g.Ready = t.translateReadiness(c, g)
	t.usesLocalhost = t.usesLocalhost || c.NetworkMode == "host"
	t.noteIgnoredFields(c)
	t.noteVolumes(c)
	c.group = g
	c.firstGroup = g
	t.Groups = append(t.Groups, g)
	if c.program != nil {
		t.addPrecedingJobs(c)
	}
}

// sourceFile matches the files that an image has only for its build.
var sourceFile = regexp.MustCompile(`(\.go|/go\.(mod|sum|work)|/\.git)$`)

func (t *translator) setInvocation(g *Group, p *invocation) {
	t.setPackage(g, p.dir)
	g.Tags = p.tags
	g.Ldflags = p.ldflags
	g.Native = p.usesCgo
	g.Args = collect.Map(p.args, t.replaceAddresses)
	g.Workdir = strings.TrimSuffix(p.workdir, "/")
}

func (t *translator) setProgram(g *Group, c *container) {
	p := c.program
	t.setInvocation(g, p)
	for _, target := range sortedKeys(c.files) { // the root is first, so that a mount replaces its entry
		source := c.files[target]
		sources := map[string]string{target: source}
		if target == "/" { // a spec cannot mount over the root
			clear(sources)
			entries, _ := os.ReadDir(source)
			for _, entry := range entries {
				sources["/"+entry.Name()] = filepath.Join(source, entry.Name())
			}
		}
		for target, source := range sources {
			if !sourceFile.MatchString(target) {
				g.Files[target] = t.relativize(source)
			}
		}
	}
	others := slices.Clone(c.commands)
	for ; p != nil; p = p.previous {
		others[p.index] = nil
	}
	t.noteCommands(c, slices.DeleteFunc(others, func(line command) bool { return line == nil || t.absorbCommand(c, line) }))
}

// addPrecedingJobs translates the first part of a command such as "app migrate && app serve".
func (t *translator) addPrecedingJobs(c *container) {
	for p := c.program.previous; p != nil; p = p.previous {
		job := &Group{
			Name: fmt.Sprintf("%s-step%d", c.Name, p.index+1), Env: c.group.Env, Files: c.group.Files, Ready: readiness{Exit: true},
		}
		job.Nodes.name = job.Name
		t.setInvocation(job, p)
		t.notef(job.Name, "is an earlier command of %s, and runs once, on a disk of its own", c.Name)
		c.firstGroup.After = []string{job.Name}
		c.firstGroup = job
		t.Groups = append(t.Groups, job)
	}
}

func (s *Spec) setPackage(g *Group, dir string) {
	g.Dir = dir
	g.Program = s.relativize(dir)
	own, _ := findModule(s.dir)
	switch root, _ := findModule(dir); root {
	case "":
		s.notef(g.Name, "%s is in no Go module; run go mod init", g.Program)
	case own:
	default:
		g.Module = s.relativize(root)
		g.Program = formatRelative(root, dir)
	}
}

func (t *translator) setImage(g *Group, c *container) {
	g.Image = c.Image
	g.Command = c.Entrypoint
	g.Args = c.Command
	if c.Entrypoint != nil && len(c.Entrypoint) == 0 { // it only disables that of the image
		g.Command = c.Command
		g.Args = nil
	}
	g.Command = collect.Map(g.Command, t.replaceAddresses)
	g.Args = collect.Map(g.Args, t.replaceAddresses)
	g.User = c.User
	g.Workdir = c.WorkingDir
	for _, target := range c.mounts {
		if source := c.files[target]; source != "" { // an empty directory would hide the image's, with its owner
			g.Files[target] = t.relativize(source)
		}
	}
	if c.Build != nil {
		g.Image = "./" + c.Name + ".tar"
		t.notef(c.Name, "its build is no Go program; build it, and run docker save -o %s %s", g.Image, cmp.Or(c.Image, "IMAGE"))
	}
}

var hostAndPort = regexp.MustCompile(`[\w.-]+:\d+|host\.docker\.internal`)

func (t *translator) replaceAddresses(text string) string {
	return hostAndPort.ReplaceAllStringFunc(text, func(address string) string {
		if port, isHost := strings.CutPrefix(address, "host.docker.internal"); isHost {
			t.usesLocalhost = true
			return "localhost" + port
		}
		return cmp.Or(t.moved[address], address)
	})
}

var (
	jobName = regexp.MustCompile(`(^|[-_])(migrat(e|or|ions?)|init|setup|seeder)($|[-_])`)
	// finiteCommand matches tools that do their work and exit.
	finiteCommand = regexp.MustCompile(`^((do|then|exec) )?(\S*/)?(curl|wget|psql|mysql|mongosh|cqlsh|redis-cli|mc|aws|rpk|kafka-(topics|configs|acls)(\.sh)?|` +
		`chown|chmod|mkdir|cp)( |$)`)
	clientImage    = regexp.MustCompile(`^(curl|mc|aws-cli|liquibase)$`)
	endlessCommand = regexp.MustCompile(`\b(while (true|:)|sleep inf|tail -f)`)
	probedPort     = regexp.MustCompile(`(?:localhost[ /]|127\.0\.0\.1[ /]|:)(\d{2,5})\b`)
)

// isJob reports whether a container is meant to exit. Compose states that only where another one waits for it.
func (t *translator) isJob(c *container) bool {
	isServer := len(c.Ports) > 0 || c.HealthCheck != nil || c.Restart == types.RestartPolicyAlways || c.Restart == types.RestartPolicyUnlessStopped ||
		endlessCommand.MatchString(slices.Concat(c.commands...).String())
	return (jobName.MatchString(c.Name) || c.runsTool()) && !isServer || slices.ContainsFunc(t.containers, func(other *container) bool {
		return other.DependsOn[c.Name].Condition == types.ServiceConditionCompletedSuccessfully
	})
}

// runsTool reports whether a container's last real work is that of a command-line tool.
func (c *container) runsTool() bool {
	lines := slices.DeleteFunc(collect.Map(c.commands, command.String), idleCommand.MatchString)
	image := path.Base(c.repository())
	return c.program == nil && (clientImage.MatchString(image) || migrationTool.MatchString(image) || len(lines) > 0 && finiteCommand.MatchString(lines[len(lines)-1]))
}

func (t *translator) translateReadiness(c *container, g *Group) readiness {
	check := c.healthCheck
	if h := c.HealthCheck; h != nil && h.Disable {
		check = nil
	} else if h != nil && len(h.Test) > 0 {
		check = command(h.Test[1:])
		if h.Test[0] == "CMD-SHELL" {
			check = command{"/bin/sh", "-c", check.String()}
		}
	}
	switch {
	case t.isJob(c):
		return readiness{Exit: true}
	case len(check) == 0 || c.program == nil && c.HealthCheck == nil:
		return readiness{}
	case c.program == nil:
		return readiness{Command: collect.Join(check, " ", quoteWord)}
	}
	// A program runs without its image, and so without the tools of the health check.
	if match := probedPort.FindStringSubmatch(expandVariables(check.String(), c.env)); match != nil {
		return readiness{Port: parseNumber(match[1])}
	}
	t.notef(c.Name, "healthcheck needs the image's %s; check ready", path.Base(check[0]))
	return readiness{Port: g.Port}
}

func quoteWord(word string) string {
	if word != "" && !strings.ContainsAny(word, " \t\n'\"\\{[") {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'"'"'`) + "'"
}

// noteCommands lists commands that will not run.
func (t *translator) noteCommands(c *container, commands []command) {
	const maxListed = 3
	lines := slices.DeleteFunc(collect.Map(commands, command.String), idleCommand.MatchString)
	if len(lines) > maxListed {
		lines = append(lines[:maxListed], fmt.Sprintf("and %d more", len(lines)-maxListed))
	}
	if len(lines) > 0 {
		t.notef(c.Name, "does not run: %s", strings.Join(lines, "; "))
	}
}

// noteIgnoredFields lists those that can change what a program does.
func (t *translator) noteIgnoredFields(c *container) {
	isSet := map[string]bool{
		"cap_add": len(c.CapAdd) > 0, "cap_drop": len(c.CapDrop) > 0, "privileged": c.Privileged, "read_only": c.ReadOnly,
		"devices": len(c.Devices)+len(c.Gpus) > 0, "dns": len(c.DNS)+len(c.DNSSearch) > 0, "extra_hosts": len(c.ExtraHosts) > 0,
		"external_links": len(c.ExternalLinks) > 0, "ipc": c.Ipc != "", "pid": c.Pid != "", "stop_signal": c.StopSignal != "",
		"sysctls": len(c.Sysctls) > 0, "ulimits": len(c.Ulimits) > 0, "tmpfs": len(c.Tmpfs) > 0, "volumes_from": len(c.VolumesFrom) > 0,
		"pre_start": len(c.PreStart) > 0, "post_start": len(c.PostStart) > 0, "pre_stop": len(c.PreStop) > 0,
		"mem_limit": c.MemLimit > 0, "cpus": c.CPUS > 0, "deploy.resources": c.Deploy != nil && c.Deploy.Resources.Limits != nil,
		"network_mode": !slices.Contains([]string{"", "host", "bridge"}, c.NetworkMode), "user": c.User != "" && c.program != nil,
	}
	for _, network := range c.Networks {
		if network != nil && network.Ipv4Address != "" {
			isSet["ipv4_address"] = true
		}
	}
	if fields := collect.Filter(sortedKeys(isSet), func(field string) bool { return isSet[field] }); len(fields) > 0 {
		t.notef(c.Name, "ignored: %s", strings.Join(fields, ", "))
	}
}

func (t *translator) noteVolumes(c *container) {
	for _, v := range c.Volumes {
		users := 0
		for _, other := range t.containers {
			if slices.ContainsFunc(other.Volumes, func(w types.ServiceVolumeConfig) bool { return w.Source == v.Source }) {
				users += other.GetScale()
			}
		}
		switch {
		case v.Type == types.VolumeTypeBind && !t.isInProject(v.Source):
			t.notef(c.Name, "%s is not mounted: its source is outside the project", v.Target)
		case v.Type == types.VolumeTypeVolume && v.Source != "" && users > 1:
			t.notef(c.Name, "the volume %s is not shared: each node has its own disk", v.Source)
		}
	}
}

package commands

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/guest/world"
	"github.com/seedbed-sim/seedbed/harness"
)

// OpenSpec reads a cluster spec, compiles its programs, and returns its scenario. The file's name may be followed by @against=REV
// or @with=MODULE:VERSION, and by @SETTING=VALUE for each setting to override.
func OpenSpec(file string, progress io.Writer) (*harness.Scenario, error) {
	spec, err := readSpec(file)
	if err != nil {
		return nil, err
	}
	return spec.buildScenario(context.Background(), progress)
}

// specVariant is a spec as the suffixes of its name have changed it.
type specVariant struct {
	*world.World
	overrides string // the suffixes @SETTING=VALUE
}

func readSpec(name string) (*specVariant, error) {
	file, variants := splitVariants(name)
	w, err := world.Read(file)
	if err != nil {
		return nil, err
	}
	spec := &specVariant{World: w}
	for _, variant := range variants {
		key, value, _ := strings.Cut(variant, "=")
		switch {
		case key == "against":
			w.Against = strings.ReplaceAll(value, "%40", "@")
		case key == "with":
			w.With = strings.Split(value, ",")
		case w.Settings[key] == nil:
			known := strings.Join(slices.Sorted(maps.Keys(w.Settings)), ", ")
			return nil, fmt.Errorf("%s: the spec has no setting %q; it has %s", name, key, cmp.Or(known, "none"))
		case value == "":
			return nil, fmt.Errorf("%s: the setting needs a value: @%s=VALUE", name, key)
		default:
			w.Settings[key] = world.Setting{value}
			spec.overrides += "@" + variant
		}
	}
	return spec, nil
}

// splitVariants separates the suffixes @KEY=VALUE from a file's name. Any other @ is part of a path, or of a revision such as HEAD@{1}.
func splitVariants(name string) (file string, variants []string) {
	var parts []string
	for part := range strings.SplitSeq(name, "@") {
		if parts == nil || harness.IsFile(parts[0]) && strings.Contains(part, "=") {
			parts = append(parts, part)
		} else {
			parts[len(parts)-1] += "@" + part
		}
	}
	return parts[0], parts[1:]
}

// buildScenario keeps the overrides in the scenario's name, so that a saved plan replays with them.
func (v *specVariant) buildScenario(ctx context.Context, progress io.Writer) (*harness.Scenario, error) {
	s, err := v.Scenario(ctx, progress)
	if err != nil {
		return nil, err
	}
	s.Name += v.overrides
	return s, nil
}

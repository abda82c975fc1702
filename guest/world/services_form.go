package world

import (
	"cmp"
	"encoding"
	"fmt"
	"math"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/seedbed-sim/seedbed/guest/service"
	"github.com/seedbed-sim/seedbed/internal/yamlform"
)

// servicesForm has a field for each registered kind, whose form is derived from the struct tags that service.Config documents.
func servicesForm() form {
	services := form{Example: "{kafka: {brokers: 3}}", Fields: []field{}, TypeKey: "kind"}
	for _, k := range service.Kinds() {
		f := deriveForm(reflect.TypeOf(k.NewConfig()), "")
		f.Fields = append(f.Fields,
			optional("kind", "The kind of service, if that is not its name.", choiceForm([]string{k.Name})),
			optional("faults", "The kinds of faults that strike the service, or none.", groupFaultsForm()))
		services.Fields = append(services.Fields, optional(k.Name, k.Doc, f))
	}
	return services
}

func deriveForm(t reflect.Type, tag reflect.StructTag) form {
	f := deriveShape(t, tag)
	f.Example = cmp.Or(tag.Get("example"), f.Example)
	return f
}

func deriveShape(t reflect.Type, tag reflect.StructTag) form {
	switch zero := reflect.Zero(t); {
	case t == reflect.TypeFor[time.Duration]():
		return durationForm("5s")
	case t == reflect.TypeFor[regexp.Regexp]():
		return patternForm(`'id=(\w+)'`)
	case reflect.PointerTo(t).Implements(reflect.TypeFor[encoding.TextUnmarshaler]()):
		return checkedForm("text", anyScalar, func(text string) error {
			return reflect.New(t).Interface().(encoding.TextUnmarshaler).UnmarshalText([]byte(text))
		})
	case zero.CanInt() || zero.CanUint():
		least, most := 0, math.MaxInt32
		_, _ = fmt.Sscanf(tag.Get("range"), "%d..%d", &least, &most) // the tag is optional
		return integerForm(fmt.Sprint(max(least, 1)), "a whole number", least, most)
	}
	switch t.Kind() {
	case reflect.Bool:
		return flagForm()
	case reflect.String:
		return deriveStringForm(strings.Fields(tag.Get("choices")))
	case reflect.Pointer:
		return deriveShape(t.Elem(), tag)
	case reflect.Slice:
		f := listForm(deriveShape(t.Elem(), tag))
		f.Scalar = expandScalar(f.Items.Scalar, yaml.SequenceNode)
		return f
	case reflect.Map:
		value := deriveShape(t.Elem(), tag)
		return mapForm("{name: "+value.Example+"}", value)
	case reflect.Struct:
		return deriveStructForm(t)
	}
	panic(fmt.Sprintf("world: a service's settings cannot have the type %v", t))
}

func deriveStringForm(choices []string) form {
	if len(choices) == 0 {
		return textForm("name")
	}
	return checkedForm(choices[0], choiceForm(choices).Scalar.Schema, func(text string) error {
		if !slices.Contains(choices, text) {
			return fmt.Errorf("%q is not one of %s", text, strings.Join(choices, ", "))
		}
		return nil
	})
}

func deriveStructForm(t reflect.Type) form {
	f := form{Example: "{}", Fields: []field{}}
	for member := range t.Fields() {
		name, _, _ := strings.Cut(member.Tag.Get("yaml"), ",")
		if name == "" || name == "-" {
			continue
		}
		added := optional(name, member.Tag.Get("doc"), deriveForm(member.Type, member.Tag))
		added.Required = member.Tag.Get("spec") == "required"
		if member.Tag.Get("spec") == "short" {
			f.Scalar = expandScalar(added.Scalar, yaml.MappingNode, &yaml.Node{Kind: yaml.ScalarNode, Value: name})
		}
		if f.Fields = append(f.Fields, added); len(f.Fields) == 1 {
			f.Example = "{" + name + ": " + added.Example + "}"
		}
	}
	return f
}

// expandScalar accepts a scalar in place of a list or a mapping, and rewrites it as one for the decoder.
func expandScalar(s *yamlform.Scalar, kind yaml.Kind, key ...*yaml.Node) *yamlform.Scalar {
	if s == nil {
		return nil
	}
	return &yamlform.Scalar{Schema: s.Schema, Check: func(n *yaml.Node) error {
		if s.Check != nil {
			if err := s.Check(n); err != nil {
				return err
			}
		}
		*n = yaml.Node{Kind: kind, Line: n.Line, Content: append(slices.Clip(key), new(*n))}
		return nil
	}}
}

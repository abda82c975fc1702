package yamlform

import "slices"

// Schema is the subset of JSON Schema (draft 7) that forms need.
type Schema struct {
	Dialect     string `json:"$schema,omitempty"`
	Title       string `json:"title,omitempty"`
	Description string `json:"description,omitempty"`

	Type    []string `json:"type,omitempty"`
	Enum    []string `json:"enum,omitempty"`
	Pattern string   `json:"pattern,omitempty"`
	Minimum *int     `json:"minimum,omitempty"`
	Maximum *int     `json:"maximum,omitempty"`

	Items                *Schema            `json:"items,omitempty"`
	Properties           map[string]*Schema `json:"properties,omitempty"`
	PatternProperties    map[string]*Schema `json:"patternProperties,omitempty"`
	AdditionalProperties *Schema            `json:"additionalProperties,omitempty"`
	Required             []string           `json:"required,omitempty"`
	Not                  *Schema            `json:"not,omitempty"`
	AnyOf                []*Schema          `json:"anyOf,omitempty"`
}

// JSONSchema describes documents of the form.
func (f *Form) JSONSchema(title string) *Schema {
	s := f.schema(false)
	s.Dialect, s.Title = "http://json-schema.org/draft-07/schema#", title
	s.PatternProperties = map[string]*Schema{"^" + extensionPrefix: {}}
	return s
}

// schema relies on each keyword applying to one type only, so that one object can describe all alternatives of a form.
func (f *Form) schema(mayBeEmpty bool) *Schema {
	s := &Schema{}
	if f.Scalar != nil {
		*s = f.Scalar.Schema
		s.Type = slices.Clone(s.Type)
	}
	scalarTypes := len(s.Type)
	if f.Items != nil {
		s.Type, s.Items = append(s.Type, "array"), f.Items.schema(false)
	}
	if f.Values != nil {
		s.Type, s.AdditionalProperties = append(s.Type, "object"), f.Values.schema(true)
	}
	if f.Fields != nil {
		s.Type, s.AdditionalProperties = append(s.Type, "object"), &Schema{Not: &Schema{}}
		s.Properties = map[string]*Schema{}
	}
	for _, field := range f.Fields {
		s.Properties[field.Name] = field.schema(!field.Required)
		s.Properties[field.Name].Description = field.Doc
		if field.Required {
			s.Required = append(s.Required, field.Name)
		}
	}
	if f.TypeKey != "" {
		s.AdditionalProperties = &Schema{Type: []string{"object"}, Required: []string{f.TypeKey}}
	}
	if mayBeEmpty {
		s.Type = append(s.Type, "null")
	}
	if others := s.Type[scalarTypes:]; s.Enum != nil && len(others) > 0 { // enum is the exception: it applies to all types
		s.AnyOf, s.Enum = []*Schema{{Enum: s.Enum}, {Type: others}}, nil
	}
	return s
}

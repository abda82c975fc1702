package placeholders

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func scopeOf(node string) Scope {
	return Scope{
		Value: func(name string) (string, bool) { return node, name == "name" },
		List:  func(name string) ([]Scope, bool) { return []Scope{scopeOf("a"), scopeOf("b")}, name == "store" },
	}
}

func TestExpand(t *testing.T) {
	for text, want := range map[string]string{
		"-id {name}:{name}":             "-id me:me",
		"{store:{name}=http://{name}}/": "a=http://a,b=http://b/",
		"{store:{name}:80|; }":          "a:80; b:80",
		`{"id":"{name}","x":{}}`:        `{"id":"me","x":{}}`,
		"{{name}}":                      "{me}",
		"{store: {name}}":               "{store: me}",
		"{other:{name}}":                "{other:me}",
		"{store:{name}":                 "{store:me",
		"{store:x} {store:} {x} {":      "{store:x} {store:} {x} {",
	} {
		assert.Equal(t, want, scopeOf("me").Expand(text), text)
	}
}

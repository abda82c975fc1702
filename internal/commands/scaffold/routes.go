package scaffold

import (
	"cmp"
	"fmt"
	"go/ast"
	"regexp"
	"slices"
	"strings"
)

// route is a registered HTTP handler.
type route struct {
	method  string // empty if the handler gets all methods
	path    string
	handler map[string]bool // its words; see collectWords
}

var methods = []string{"GET", "PUT", "POST", "DELETE"}

// findRoutes recognizes the registrations of net/http, gorilla/mux, chi, gin, echo and their like.
func (s *source) findRoutes() (routes []route) {
	prefixes, restricted := map[*ast.CallExpr]string{}, map[ast.Expr][]ast.Expr{}
	for _, call := range s.calls { // an outer call precedes those within it
		selector, ok := call.Fun.(*ast.SelectorExpr)
		if ok && selector.Sel.Name == "Methods" { // HandleFunc(…).Methods("PUT")
			restricted[selector.X] = call.Args
		}
		if !ok || len(call.Args) < 2 {
			continue
		}
		name, last := selector.Sel.Name, call.Args[len(call.Args)-1]
		method := strings.ToUpper(name)
		if name != "Route" && name != "Handle" && name != "HandleFunc" && !slices.Contains(methods, method) {
			continue
		}
		path := s.evaluate(call.Args[0]).text
		if !slices.Contains(methods, method) {
			if method, path, ok = strings.Cut(path, " "); !ok {
				method, path = "", method
			}
		}
		if !strings.HasPrefix(path, "/") || strings.ContainsAny(path, "\n'") {
			continue
		}
		path = prefixes[call] + s.findGroupPrefix(selector.X) + path
		if name == "Route" { // Route("/keys", func(r chi.Router) {…})
			for node := range ast.Preorder(last) {
				if inner, ok := node.(*ast.CallExpr); ok {
					prefixes[inner] = strings.TrimSuffix(path, "/")
				}
			}
			continue
		}
		if len(restricted[call]) == 0 {
			routes = append(routes, route{method, path, s.collectHandler(last)})
		}
		for _, arg := range restricted[call] {
			method := cmp.Or(literalOf(arg), strings.TrimPrefix(nameOf(arg), "Method"))
			routes = append(routes, route{strings.ToUpper(method), path, s.collectHandler(last)})
		}
	}
	if len(routes) == 0 && len(s.functions["ServeHTTP"]) == 1 {
		routes = append(routes, route{"", "/", s.collectHandler(ast.NewIdent("ServeHTTP"))})
	}
	return routes
}

// findGroupPrefix returns "/v1" for a router that was made by Group("/v1").
func (s *source) findGroupPrefix(router ast.Expr) string {
	for _, bound := range s.bindings[nameOf(router)] {
		if call, ok := bound.(*ast.CallExpr); ok && nameOf(call.Fun) == "Group" && len(call.Args) > 0 {
			return strings.TrimSuffix(literalOf(call.Args[0]), "/")
		}
	}
	return ""
}

// collectHandler returns the words of a handler expression and of the functions that it names.
func (s *source) collectHandler(handler ast.Expr) map[string]bool {
	named, words := map[string]bool{}, map[string]bool{}
	collectWords(handler, named)
	collectWords(handler, words)
	for name := range named {
		for _, function := range s.functions[name] {
			collectWords(function, words)
		}
	}
	return words
}

var (
	wildcard = regexp.MustCompile(`\{[^/$]*\}|[:*]\w+`)
	verb     = regexp.MustCompile(`/(get|set|put|delete)\b`)
)

// keyPath returns the path with {key} where the route takes a key, or "" if it does not take exactly one.
func (r route) keyPath() string {
	switch wildcards := wildcard.FindAllString(r.path, -1); {
	case len(wildcards) == 1:
		return wildcard.ReplaceAllString(r.path, "{key}")
	case len(wildcards) > 1 || strings.Contains(r.path, "{$}"):
	case r.handler[`"key"`] && hasAny(r.handler, "Query", "FormValue"):
		return r.path + "?key={key}"
	case strings.HasSuffix(r.path, "/") && hasAny(r.handler, "Path", "RequestURI"):
		return r.path + "{key}"
	}
	return ""
}

// accepts reports whether the route is meant for a method. A route for all methods must show that by its path or its handler.
func (r route) accepts(method string) bool {
	if r.method != "" {
		return r.method == method
	}
	if hasAny(r.handler, `"`+method+`"`, "Method"+method[:1]+strings.ToLower(method[1:])) {
		return true
	}
	if match := verb.FindStringSubmatch(r.path); match != nil {
		return method == map[string]string{"get": "GET", "set": "POST", "put": "POST", "delete": "DELETE"}[match[1]]
	}
	return method == "GET"
}

// findOperations returns the operations of the first resource that can be both written and read by key.
func (s *source) findOperations(routes []route) []string {
	for _, write := range routes {
		put := s.formatPut(write)
		find := func(method string) int {
			return slices.IndexFunc(routes, func(r route) bool {
				return r.accepts(method) && verb.ReplaceAllString(r.keyPath(), "") == verb.ReplaceAllString(write.keyPath(), "")
			})
		}
		read := find("GET")
		if put == "" || read < 0 {
			continue
		}
		operations := []string{"put: " + put, "get: " + s.formatGet(routes[read])}
		if i := find("DELETE"); i >= 0 && (routes[i].path != "/" || routes[i].method != "") { // a catch-all may delete anything
			operations = append(operations, "delete: DELETE "+routes[i].keyPath())
		}
		return operations
	}
	return nil
}

// formatPut returns the request that stores a value by this route, or "" if the source does not show one.
func (s *source) formatPut(r route) string {
	method, path := "PUT", r.keyPath()
	if !r.accepts(method) {
		method = "POST"
	}
	switch {
	case path == "" || !r.accepts(method):
	case strings.Contains(path, "?") && r.handler[`"value"`] && !r.handler["Body"]:
		return method + " " + path + "&value={value}"
	case hasAny(r.handler, "Decode", "Unmarshal", "Bind", "BindJSON", "ShouldBindJSON", "BodyParser") && !r.handler["ReadAll"]:
		if s.words[`"value"`] {
			return fmt.Sprintf(`{request: '%s %s', header: {Content-Type: application/json}, body: '{"value":"{value}"}'}`, method, path)
		}
	case method == "PUT" || r.handler["Body"]: // a POST that ignores its body stores no value
		return method + " " + path
	}
	return ""
}

func (s *source) formatGet(r route) string {
	if r.handler[`"value":`] || s.words[`"value"`] && hasAny(r.handler, "Encode", "JSON", `"application/json"`) {
		return fmt.Sprintf(`{request: 'GET %s', answer: {json: value}}`, r.keyPath())
	}
	return "GET " + r.keyPath()
}

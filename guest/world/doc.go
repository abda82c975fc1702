// Package world makes a scenario of real programs: which run where, what their output means, what clients ask of them and what
// must hold. A file describes it, or Go code does. It is no model: it knows programs by what they print and answer.
//
// Begin with Read, which reads a file such as
//
//	program: ./cmd/server
//	nodes: 3
//	args: -id {name} -listen :8080
//	clients:
//	  port: 8080
//	  operations:
//	    put: PUT /keys/{key}
//	    get: GET /keys/{key}
//
// and World.Scenario. The command seedbed takes such a file wherever it takes the name of a scenario. docs/reference/seedbed-yaml.md
// describes all fields.
//
// This package has the form of a spec and its checks. World.Scenario resolves a spec once, and internal/cluster builds the runs from
// the result.
package world

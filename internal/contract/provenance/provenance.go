// Package provenance describes the source code of a cluster's programs, for bug reports. Package guest/build fills it in.
package provenance

import "slices"

// Program is a main package, with the modules that it was built from, or else a container image.
type Program struct {
	Package string   `json:"package"`
	Go      string   `json:"go"` // the release that compiled it
	Modules []Module `json:"modules"`

	Image  string `json:"image,omitempty"`  // as the spec names it
	Digest string `json:"digest,omitempty"` // of the image in its registry; the ID of a local one
}

// Equal reports whether two programs were built from the same versions.
func (p Program) Equal(q Program) bool {
	return p.Package == q.Package && p.Go == q.Go && p.Digest == q.Digest && slices.Equal(p.Modules, q.Modules)
}

// Module is a module that provides packages to a program.
type Module struct {
	Path     string `json:"path"`
	Version  string `json:"version,omitempty"`     // empty for source code in a local directory
	Replaced string `json:"replaced_by,omitempty"` // the path of the module that is used instead; Version is then that module's
	Main     bool   `json:"main,omitempty"`
	Direct   bool   `json:"direct,omitempty"` // a package of the main module, or a local one, imports it
}

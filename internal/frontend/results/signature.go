package results

import "strings"

// Refines reports whether a signature describes the same failure as a stored one, possibly in more detail. Earlier
// versions stored the property without its symptom, and the text of a panic without its site.
func Refines(signature, stored string) bool {
	rest, ok := strings.CutPrefix(signature, stored)
	return ok && stored != "" && (rest == "" || strings.HasPrefix(rest, ": ") || strings.HasPrefix(rest, " in "))
}

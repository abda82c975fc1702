// Package collect has the generic operations on slices and maps that the standard library lacks.
package collect

import (
	"slices"
	"strings"
)

// Map returns the result of f for each element of a list.
func Map[T, R any](list []T, f func(T) R) []R {
	results := make([]R, len(list))
	for i, element := range list {
		results[i] = f(element)
	}
	return results
}

// Join formats each element of a list, and joins the results with a separator.
func Join[T any](list []T, separator string, format func(T) string) string {
	return strings.Join(Map(list, format), separator)
}

// Filter returns the elements that satisfy a condition in a new list, which is nil if there are none.
func Filter[T any](list []T, satisfies func(T) bool) (kept []T) {
	for _, element := range list {
		if satisfies(element) {
			kept = append(kept, element)
		}
	}
	return kept
}

// Find returns the first element that satisfies a condition, or else the zero value.
func Find[T any](list []T, satisfies func(T) bool) (none T) {
	if i := slices.IndexFunc(list, satisfies); i >= 0 {
		return list[i]
	}
	return none
}

// AppendUnique appends an element unless the list has it. It takes linear time.
func AppendUnique[T comparable](list []T, element T) []T {
	if slices.Contains(list, element) {
		return list
	}
	return append(list, element)
}

// Count returns the number of elements that satisfy a condition.
func Count[T any](list []T, satisfies func(T) bool) (n int) {
	for _, element := range list {
		if satisfies(element) {
			n++
		}
	}
	return n
}

// Entry returns the value of a key, and first adds a pointer to a zero value if there is none.
func Entry[K comparable, V any](m map[K]*V, key K) *V {
	v := m[key]
	if v == nil {
		v = new(V)
		m[key] = v
	}
	return v
}

// Slot returns the element at an index, and first extends the list with zero values if it is too short. The pointer is valid
// until the list grows again.
func Slot[T any](list *[]T, index int) *T {
	if missing := index + 1 - len(*list); missing > 0 {
		*list = append(*list, make([]T, missing)...)
	}
	return &(*list)[index]
}

// Package listtext formats lists and their elements for the explanations of checkers.
package listtext

import (
	"slices"
	"strconv"
	"strings"
)

// Element is a text as it is shown: in quotes, if it is no whole number.
func Element(text string) string {
	if _, err := strconv.ParseInt(text, 10, 64); err == nil {
		return text
	}
	return strconv.Quote(text)
}

// Positions says where a list has an element: elements 32 and 35 of 39.
func Positions[E comparable](list []E, element E) string {
	var at []string
	for i, e := range list {
		if e == element {
			at = append(at, strconv.Itoa(i+1))
		}
	}
	return "elements " + strings.Join(at, " and ") + " of " + strconv.Itoa(len(list))
}

// OmittedPosition says which element of a list is meant, if Format does not show it.
func OmittedPosition(list []int, i int) string {
	if len(list) <= 2*listEnds+1 || i < listEnds || i >= len(list)-listEnds {
		return ""
	}
	return ", as element " + strconv.Itoa(i+1)
}

// listEnds is how many elements of a long list are shown at either end.
const listEnds = 4

// Format is a list; of a long one, its ends, and the elements that some words name.
func Format[E any](list []E, text func(E) string, named ...string) string {
	const ends = listEnds
	var words []string
	for i, e := range list {
		switch {
		case len(list) <= 2*ends+1 || i < ends || i >= len(list)-ends || len(named) > 0 && slices.Contains(named, text(e)):
			words = append(words, text(e))
		case words[len(words)-1] != "…":
			words = append(words, "…")
		}
	}
	s := "[" + strings.Join(words, " ") + "]"
	if len(list) > 2*ends+1 {
		s += " (" + strconv.Itoa(len(list)) + ")"
	}
	return s
}

// Package dotted has a message.
package dotted

const Dotted = "live: dot imports"

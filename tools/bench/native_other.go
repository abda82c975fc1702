//go:build !(linux && amd64)

package main

// Native programs run only on linux/amd64.
var nativeTopics []topic

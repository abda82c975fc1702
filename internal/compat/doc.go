// Package compat tests that what is released keeps working: programs that use its exported names compile, command lines keep
// their flags, exit codes, variables and JSON, and the files that it wrote or read open whole. It holds no code.
//
// Each release has a directory in testdata, filled by the script record from that commit: api.txt and sdk.txt use all exported names,
// written has files that the release wrote, and promised has command lines with their results. testdata/module holds a user's
// programs and files. Text for people, and the hashes and step counts of runs, are not promised. A promise is edited only where
// the recorded result was wrong, and the commit says why.
//
// The file released names the first release, which is the linter's baseline.
package compat

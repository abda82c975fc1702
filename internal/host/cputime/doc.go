// Package cputime measures the CPU time of this process, which, unlike the wall clock, does not depend on the load of the machine.
package cputime

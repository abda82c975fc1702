//go:build wasip1

package linux

import _ "unsafe" // for linkname

// Every system call of a program ends here, where Linux has assembly.

//go:linkname Syscall6 runtime.callKernel

// Package kernel is the Linux that a program meets on a simulated node: system calls in the x86-64 ABI, answered from the node's
// disk, network, clocks and seed. It knows nothing of WebAssembly. A back end gives it a [Memory], and passes on each call.
//
// A [Machine] lives from a boot to a crash, and owns the clock, the files and the network. A [Process] has an address space and
// descriptors, and a [Thread] at most one call in progress. Only one thread runs at a time, so nothing is locked.
//
// # Adding a system call
//
// A handler is listed by the call's name in a table: descriptorCalls, pollCalls, processCalls, signalCalls, clockCalls, fileCalls or
// socketCalls. It reads its arguments from the call, and returns the result, or a linux.Errno. An invalid pointer
// needs no check: the accessors abort the call with EFAULT. A call without a handler fails with ENOSYS, and is reported to
// Config.Unsupported; a handler does the same for a variant that Linux has and it lacks, through call.unsupported.
//
// Each access to memory may cost the back end a copy and a system call of the host. So a handler asks once for each structure, and
// does not expect a store through one slice to show in another.
//
// # Blocking
//
// A handler never lets time pass. It returns call.await, which suspends only the thread that made the call. Its arguments stay valid
// meanwhile. The condition is evaluated whenever the process polls, so nothing has to signal it.
//
// # Time
//
// Computing and system calls are charged to the machine's clock, which thereby runs ahead of the simulation's. Once the lead exceeds
// a millisecond, the simulation catches up, and the machine receives its packets meanwhile. So a busy program costs one step of the
// simulation a millisecond, and a mostly idle one none.
package kernel

// Package stub executes guest code in processes of the host, on linux/amd64. It knows nothing of threads, files or virtual time.
//
// A [Process] is one single-threaded host process with an empty address space and no descriptors. Its only code of ours is a signal
// handler, whose stack lies in memory that it shares with seedbed. A seccomp filter turns every system call of the guest into
// SIGSYS. The handler wakes seedbed and sleeps; seedbed edits the registers in the signal frame, and lets the handler return. So
// exactly one side runs at any time.
//
// ptrace would do the same more slowly, and ties a process to one thread of its tracer, which the engine's coroutines do not allow.
//
// This is no sandbox: hostile code can jump into the handler, whose few system calls the filter allows.
//
// A failure of the host ends seedbed through package shortage, so that it never becomes a verdict.
package stub

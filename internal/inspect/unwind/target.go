package unwind

// Target is a node that runs a program. The nodes of package guest implement it.
type Target interface {
	// Suspend returns the node's process, or nil if none runs. It may be called between steps, and from whatever a system call of
	// the program calls, such as an observer's Log; the calling goroutine is then the running one.
	Suspend() (*Process, error)
	// SetHooks installs hooks until the node crashes.
	SetHooks(h *Hooks)
}

// Hooks are told what a program does. They must not change it. None may be nil.
type Hooks struct {
	// Output is called before each system call that writes, syncs, sends or changes a directory.
	Output func(c Call)
	// Exit is called when a process ends for any reason, including the end of the run, while its memory can still be read.
	Exit func(e Exit)
	// LastThreads is called while the threads of native programs can be read for the last time: before a fatal signal ends the
	// node's program, and otherwise when its machine crashes or the run ends.
	LastThreads func(fatalSignal bool)
	// NativeExit is called when the first process of a native program is about to exit.
	NativeExit func()
}

// Call is a system call.
type Call struct {
	Name    string `json:"name"`           // "write", "fsync"
	Object  string `json:"object"`         // the file, or the connection
	Bytes   int    `json:"bytes,omitzero"` // that it asks to write
	Network bool   `json:"-"`              // the object is a socket
	Text    string `json:"text,omitempty"` // if it writes to standard output or standard error
}

// Exit describes the end of a process.
type Exit struct {
	Endless    uint64 // the ID of the goroutine that computed without a pause; 0 if none did
	Deadlocked bool   // the runtime found all goroutines asleep
}

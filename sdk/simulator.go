//go:build seedbed

package sdk

import "os"

// simulator is the device on which the simulator listens. It is nil where nobody does.
var simulator, _ = os.OpenFile("/dev/seedbed", os.O_WRONLY, 0)

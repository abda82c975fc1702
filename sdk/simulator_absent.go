//go:build !seedbed

package sdk

import "os"

var simulator *os.File

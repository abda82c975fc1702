// Command seedbed-guest is a second name for seedbed, kept for scripts from the time when only it could run real programs.
package main

import "github.com/seedbed-sim/seedbed/internal/commands"

func main() { commands.Main() }

// Command seedbed runs deterministic simulations of the built-in models and of real Go programs. See seedbed --help.
package main

import "github.com/seedbed-sim/seedbed/internal/commands"

func main() { commands.Main() }

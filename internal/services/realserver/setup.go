package realserver

import (
	"fmt"
	"strings"
)

// NameServer returns the host name of a service's server, whose index counts from 0.
func NameServer(service string, index int) string { return fmt.Sprintf("%s-%d", service, index+1) }

// AdviseInstallation returns the field to blame if a server's binaries are missing, and what the user should do then.
func AdviseInstallation(root, image, installCommands, exampleImage string) (field, advice string) {
	switch {
	case image != "":
		return "image", "name an image that has it, for example: " + exampleImage
	case root != "":
		return "root", "install it in that directory, or remove root to use the host's"
	}
	return "", "run " + installCommands + ", or set image: " + exampleImage
}

// QuoteWord quotes a string for the shell.
func QuoteWord(s string) string { return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'" }

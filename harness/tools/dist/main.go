// Command dist generates parts of a Reckon release (see .ci/dist): third-party licences, the list
// of dynamic loaders that the binaries need, and the container image. It is separate to keep the
// reckon binary small.
package main

import (
	"errors"
	"fmt"
	"os"
)

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "dist:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	switch {
	case len(args) > 1 && args[0] == "licences":
		return licences(os.Stdout, args[1:])
	case len(args) > 1 && args[0] == "loaders":
		return loaders(os.Stdout, args[1:])
	case len(args) > 3 && args[0] == "image":
		return writeImage(args[1], args[2], args[3:])
	}
	return errors.New("usage: dist licences PROGRAM... | loaders PROGRAM... | image DIRECTORY TAG LAYERS")
}

// Command dist makes those parts of a release that are more than archives of files (see
// .ci/dist): the licences of what programs are linked from, the loaders that they want,
// and the image. It is a program of its own so that reckon does not grow by it.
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
	return errors.New("expected licences PROGRAM..., loaders PROGRAM..., or image DIRECTORY TAG and its LAYERS")
}

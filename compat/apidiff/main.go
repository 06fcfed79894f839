// Command apidiff fails if the exported Go API of the operator's module is incompatible with that of a commit in
// compat/releases. Its argument is the root of the checkout. It is a module of its own, so that the operator does not
// depend on golang.org/x/exp.
package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
)

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: apidiff CHECKOUT")
		os.Exit(2)
	}
	if err := run(os.Args[1], os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "apidiff:", err)
		os.Exit(1)
	}
}

var errIncompatible = errors.New("the exported Go API changed incompatibly: restore these names, or keep them as deprecated aliases")

func run(root string, out io.Writer) error {
	releases, err := os.ReadFile(filepath.Join(root, "compat", "releases"))
	if err != nil {
		return err
	}
	current, err := load(root)
	if err != nil {
		return err
	}
	var result error
	for line := range strings.Lines(string(releases)) {
		commit := strings.TrimSpace(line)
		if commit == "" || strings.HasPrefix(commit, "#") {
			continue
		}
		released, err := baseline(root, commit)
		if err != nil {
			return err
		}
		for _, change := range incompatible(released, current) {
			result = errIncompatible
			if _, err := fmt.Fprintf(out, "since %.7s: %s\n", commit, change); err != nil {
				return err
			}
		}
	}
	return result
}

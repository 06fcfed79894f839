// Command apidiff fails if the exported Go API of the operator's module is incompatible with that of a commit in
// compat/releases. Its argument is the root of the checkout. It is a module of its own, so that the operator does not
// depend on golang.org/x/exp.
package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
)

func main() {
	cache := flag.String("cache", "", "`directory` that keeps the export data of the releases")
	flag.Parse()
	if *cache == "" || flag.NArg() != 1 {
		fmt.Fprintln(os.Stderr, "usage: apidiff -cache DIRECTORY CHECKOUT")
		os.Exit(2)
	}
	if err := run(flag.Arg(0), *cache, os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "apidiff:", err)
		os.Exit(1)
	}
}

var errIncompatible = errors.New("the exported Go API changed incompatibly: restore these names, or keep them as deprecated aliases")

func run(root, cache string, out io.Writer) error {
	releases, err := os.ReadFile(filepath.Join(root, "compat", "releases"))
	if err != nil {
		return err
	}
	current, err := compile(root)
	if err != nil {
		return err
	}
	var result error
	for line := range strings.Lines(string(releases)) {
		commit := strings.TrimSpace(line)
		if commit == "" || strings.HasPrefix(commit, "#") {
			continue
		}
		released, err := baseline(root, commit, cache)
		if err != nil {
			return err
		}
		changes, err := incompatible(released, current)
		if err != nil {
			return err
		}
		for _, change := range changes {
			result = errIncompatible
			if _, err := fmt.Fprintf(out, "since %.7s: %s\n", commit, change); err != nil {
				return err
			}
		}
	}
	return result
}

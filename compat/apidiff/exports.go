package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// baseline returns the API of a released commit.
func baseline(root, commit string) (*types.Package, error) {
	// The checkout's versions of the dependencies are already compiled, which saves minutes. Their types are compared
	// by name only, so the versions do not affect the result.
	api, err := loadRelease(root, commit, "go.mod", "go.sum")
	if err != nil {
		if api, err = loadRelease(root, commit); err != nil {
			return nil, fmt.Errorf("loading the release %s: %w", commit, err)
		}
	}
	return api, nil
}

// loadRelease loads a commit, with the named files taken from the checkout instead.
func loadRelease(root, commit string, fromCheckout ...string) (*types.Package, error) {
	dir, err := os.MkdirTemp("", "apidiff")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	if _, err := output(root, "compat/extract.sh", commit, dir); err != nil {
		return nil, err
	}
	for _, name := range fromCheckout {
		if _, err := output(root, "cp", name, dir); err != nil {
			return nil, err
		}
	}
	return load(dir)
}

// load returns the API of the module in dir, as one package. It type-checks only the module's declarations, which takes
// seconds where compiling takes minutes.
func load(dir string) (*types.Package, error) {
	own, err := list(dir, "./...")
	if err != nil {
		return nil, err
	}
	var imports []string
	for _, p := range own {
		imports = append(imports, slices.DeleteFunc(p.Imports, func(path string) bool { return own[path] != nil })...)
	}
	compiled := map[string]*listed{}
	if len(imports) > 0 {
		slices.Sort(imports)
		if compiled, err = list(dir, append([]string{"-trimpath", "-export"}, slices.Compact(imports)...)...); err != nil {
			return nil, err
		}
	}
	l := &loader{files: token.NewFileSet(), own: own}
	l.dependencies = importer.ForCompiler(l.files, "gc", func(path string) (io.ReadCloser, error) { return os.Open(compiled[path].Export) })
	for path := range own {
		if _, err := l.Import(path); err != nil {
			return nil, fmt.Errorf("loading %s: %w", path, err)
		}
	}
	return flatten(own), nil
}

// listed is a package as go list prints it.
type listed struct {
	ImportPath, Dir, Export string
	GoFiles, Imports        []string
	Module                  struct{ Path string }

	checked *types.Package
}

// list runs go list. The result is keyed by import path.
func list(dir string, args ...string) (map[string]*listed, error) {
	text, err := output(dir, "go", append([]string{"list", "-json=ImportPath,Dir,Export,GoFiles,Imports,Module"}, args...)...)
	if err != nil {
		return nil, err
	}
	all := map[string]*listed{}
	for decoder := json.NewDecoder(strings.NewReader(text)); decoder.More(); {
		p := &listed{}
		if err := decoder.Decode(p); err != nil {
			return nil, fmt.Errorf("reading the output of go list: %w", err)
		}
		all[p.ImportPath] = p
	}
	return all, nil
}

// loader imports a module's own packages from source, and its dependencies from the compiler's export data.
type loader struct {
	files        *token.FileSet
	own          map[string]*listed
	dependencies types.Importer
}

// Import implements types.Importer.
func (l *loader) Import(path string) (_ *types.Package, err error) {
	p := l.own[path]
	switch {
	case p == nil:
		return l.dependencies.Import(path)
	case p.checked != nil:
		return p.checked, nil
	}
	files := make([]*ast.File, len(p.GoFiles))
	for n, name := range p.GoFiles {
		if files[n], err = parser.ParseFile(l.files, filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution); err != nil {
			return nil, err
		}
	}
	p.checked, err = (&types.Config{Importer: l, IgnoreFuncBodies: true}).Check(path, l.files, files, nil)
	return p.checked, err
}

func output(dir, name string, args ...string) (string, error) {
	var stderr bytes.Buffer
	c := exec.CommandContext(context.Background(), name, args...)
	c.Dir, c.Stderr = dir, &stderr
	out, err := c.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w\n%s", name, err, strings.TrimSpace(stderr.String()))
	}
	return string(out), nil
}

package main

import (
	"bytes"
	"fmt"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"strings"

	"golang.org/x/exp/apidiff"
)

// incompatible lists the changes that can break a program written against released.
func incompatible(released, current exports) ([]string, error) {
	before, err := flatten(released)
	if err != nil {
		return nil, err
	}
	after, err := flatten(current)
	if err != nil {
		return nil, err
	}
	var changes []string
	for _, c := range apidiff.Changes(before, after).Changes {
		if !c.Compatible {
			changes = append(changes, c.Message)
		}
	}
	return changes, nil
}

// flatten merges a module's public API into one package, with names such as Decide@controllers/topology/core.
//
// apidiff accepts a type that is renamed behind an alias only within one package. In the merged package, a move to
// another package is such a rename. It also makes apidiff compare the internal types that the public API exposes.
func flatten(e exports) (*types.Package, error) {
	loader := importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) {
		return io.NopCloser(bytes.NewReader(e.Packages[path])), nil
	})
	public := map[*types.Package]bool{} // also holds, as false, the module's other packages that are referred to
	for path := range e.Packages {
		p, err := loader.Import(path)
		if err != nil {
			return nil, fmt.Errorf("loading %s: %w", path, err)
		}
		public[p] = true
		for _, imported := range p.Imports() {
			if strings.HasPrefix(imported.Path(), e.Module+"/") && !public[imported] {
				public[imported] = false
			}
		}
	}
	flat := types.NewPackage("", "")
	for p, isPublic := range public {
		suffix := "@" + strings.TrimPrefix(p.Path(), e.Module+"/")
		for _, name := range p.Scope().Names() {
			moved := move(p.Scope().Lookup(name), flat, name+suffix)
			if isPublic && moved.Exported() {
				flat.Scope().Insert(moved)
			}
		}
	}
	return flat, nil
}

// move returns the object under another package and name. A type name is changed in place, because every use of the
// type points to it.
func move(object types.Object, to *types.Package, name string) types.Object {
	switch o := object.(type) {
	case *types.TypeName:
		*o = *types.NewTypeName(o.Pos(), to, name, o.Type())
		return o
	case *types.Const:
		return types.NewConst(o.Pos(), to, name, o.Type(), o.Val())
	case *types.Func:
		return types.NewFunc(o.Pos(), to, name, o.Signature())
	default:
		return types.NewVar(o.Pos(), to, name, o.Type())
	}
}

package main

import (
	"go/types"
	"strings"

	"golang.org/x/exp/apidiff"
)

// incompatible lists the changes that can break a program written against released.
func incompatible(released, current *types.Package) []string {
	var changes []string
	for _, c := range apidiff.Changes(released, current).Changes {
		if !c.Compatible {
			changes = append(changes, c.Message)
		}
	}
	return changes
}

// flatten merges a module's public API into one package, with names such as Decide@controllers/topology/core.
//
// apidiff accepts a type that is renamed behind an alias only within one package. In the merged package, a move to
// another package is such a rename. It also makes apidiff compare the internal types that the public API exposes.
func flatten(module map[string]*listed) *types.Package {
	flat := types.NewPackage("", "")
	for path, listed := range module {
		p := listed.checked
		isPublic := p.Name() != "main" && !strings.Contains(path+"/", "/internal/")
		suffix := "@" + strings.TrimPrefix(path, listed.Module.Path+"/")
		for _, name := range p.Scope().Names() {
			moved := move(p.Scope().Lookup(name), flat, name+suffix)
			if isPublic && moved.Exported() {
				flat.Scope().Insert(moved)
			}
		}
	}
	return flat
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

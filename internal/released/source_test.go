package released

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// constantKinds maps the prefix of a constant's name to the kind of its value.
var constantKinds = map[string]string{
	"Condition": "condition", "Reason": "reason", "Cause": "reason", "Event": "event", "Label": "label",
	"Annotation": "annotation", "Finalizer": "finalizer", "Log": "log",
}

// source is what the shipped code declares and uses. It covers the names that cannot be listed at run time.
type source struct {
	// constants are the string constants, by "package.Name".
	constants map[string]string
	// uses counts the occurrences of each identifier, declarations included.
	uses map[string]int
}

// addSource adds reasons, labels and the like, and the operator's flags. A constant counts only
// if shipped code uses it: a declaration alone exposes nothing.
func (s surface) addSource(t *testing.T) {
	t.Helper()
	src := &source{constants: map[string]string{}, uses: map[string]int{}}
	for _, dir := range []string{"api", "cmd", "controllers", "instance", "internal", "plugin", "webhooks"} {
		must(t, filepath.WalkDir(root+dir, func(path string, entry fs.DirEntry, err error) error {
			switch {
			case err != nil:
				return err
			case entry.IsDir() && (entry.Name() == "sim" || strings.HasSuffix(entry.Name(), "test")):
				return fs.SkipDir
			case !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go"):
				return nil
			}
			return src.read(path, s)
		}))
	}
	for qualified, value := range src.constants {
		_, name, _ := strings.Cut(qualified, ".")
		for prefix, kind := range constantKinds {
			if public(qualified) && strings.HasPrefix(name, prefix) && src.uses[name] > 1 {
				s.add("%s %s", kind, value)
			}
		}
	}
}

// public reports whether a constant belongs to a package whose values reach the Kubernetes API.
func public(qualified string) bool {
	pkg, _, _ := strings.Cut(qualified, ".")
	return slices.Contains([]string{"v1alpha1", "protocol", "provision", "volume", "housekeeping"}, pkg)
}

func (src *source) read(path string, s surface) error {
	file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
	if err != nil {
		return err
	}
	pkg := file.Name.Name
	for node := range ast.Preorder(file) {
		switch n := node.(type) {
		case *ast.Ident:
			src.uses[n.Name]++
		case *ast.ValueSpec:
			if len(n.Values) == 1 && literal(n.Values[0]) != "" {
				src.constants[pkg+"."+n.Names[0].Name] = literal(n.Values[0])
			}
		case *ast.CallExpr:
			if len(n.Args) > 1 && strings.HasPrefix(path, root+"cmd/operator/") && strings.HasSuffix(methodName(n), "Var") {
				s.add("operator-flag --%s", literal(n.Args[1]))
			}
		}
	}
	return nil
}

func methodName(call *ast.CallExpr) string {
	if selector, ok := call.Fun.(*ast.SelectorExpr); ok {
		return selector.Sel.Name
	}
	return ""
}

// literal is the value of a string literal, and empty for any other expression.
func literal(expr ast.Expr) string {
	if l, ok := expr.(*ast.BasicLit); ok && l.Kind == token.STRING {
		if value, err := strconv.Unquote(l.Value); err == nil {
			return value
		}
	}
	return ""
}

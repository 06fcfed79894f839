package docs

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const maxMethods = 70

// shipped returns the packages of this module that the three programs are built from, without the module's prefix.
func shipped(t *testing.T) []string {
	t.Helper()
	packages, found := list(t), map[string]bool{}
	for _, program := range []string{"cmd/operator", "cmd/instance", "cmd/kubectl-cnmsql"} {
		p, ok := packages[module+program]
		if !ok {
			t.Fatalf("there is no package %s", program)
		}
		found[program] = true
		for _, d := range p.Deps {
			if ours, is := strings.CutPrefix(d, module); is {
				found[ours] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(found))
}

// parseSources parses a package's non-test files, for all platforms.
func parseSources(t *testing.T, fset *token.FileSet, pkg string) []*ast.File {
	t.Helper()
	var files []*ast.File
	for _, path := range glob(t, "../"+pkg+"/*.go") {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(fset, path, nil, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, file)
	}
	return files
}

func TestShippedTypesHaveFewMethods(t *testing.T) {
	methods := map[string]int{}
	for _, pkg := range shipped(t) {
		for _, file := range parseSources(t, token.NewFileSet(), pkg) {
			for _, decl := range file.Decls {
				if f, ok := decl.(*ast.FuncDecl); ok && f.Recv != nil {
					receiver, _, _ := strings.Cut(strings.TrimPrefix(types.ExprString(f.Recv.List[0].Type), "*"), "[")
					methods[pkg+"."+receiver]++
				}
			}
		}
	}
	if len(methods) == 0 {
		t.Fatal("found no methods")
	}
	for name, n := range methods {
		if n > maxMethods {
			t.Errorf("%s has %d methods, more than %d", name, n, maxMethods)
		}
	}
}

// packagePattern matches `dir` and `dir/{a,b}`.
var packagePattern = regexp.MustCompile("`([a-z0-9/-]+)(?:\\{([a-z0-9,/-]+)\\})?`")

// folders returns the folders that a passage of architecture.md names, and fails for one that does not exist.
func folders(t *testing.T, passage string) []string {
	t.Helper()
	var found []string
	for _, match := range packagePattern.FindAllStringSubmatch(passage, -1) {
		for name := range strings.SplitSeq(match[2], ",") {
			found = append(found, match[1]+name)
			if _, err := os.Stat("../" + match[1] + name); err != nil {
				t.Errorf("architecture.md lists %s: %v", match[1]+name, err)
			}
		}
	}
	if len(found) == 0 {
		t.Fatal("the passage of architecture.md names no folder")
	}
	return found
}

func TestTheArchitecturePageMatchesTheTree(t *testing.T) {
	firstCells := regexp.MustCompile(`(?m)^\|[^|]*`).FindAllString(read(t, "architecture.md"), -1)
	listed := folders(t, strings.Join(firstCells, " "))
	for _, pkg := range shipped(t) {
		// The package controllers only registers the reconcilers.
		if pkg != "controllers" && !slices.ContainsFunc(listed, func(folder string) bool { return within(pkg, folder) }) {
			t.Errorf("architecture.md does not list %s", pkg)
		}
	}
}

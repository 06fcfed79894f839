package decide

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// Both replication modes use these files.
func TestSharedStepsSeeReplicationOnlyThroughTheJudge(t *testing.T) {
	files, err := filepath.Glob("../lifecycle/*.go")
	if err != nil || len(files) == 0 {
		t.Fatalf("no files in lifecycle: %v", err)
	}
	files = slices.DeleteFunc(files, func(name string) bool { return strings.HasSuffix(name, "_test.go") })
	for _, name := range append(files, "../routing/labels.go", "summary.go", "blockers.go", "accounts.go") {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(file, func(n ast.Node) bool {
			if s, ok := n.(*ast.SelectorExpr); ok && asyncOnly(s) {
				t.Errorf("%s uses %s; add what it needs to plan.Standing", name, s.Sel.Name)
			}
			return true
		})
	}
}

// asyncOnly reports whether a selector is meaningful in only one replication mode.
func asyncOnly(s *ast.SelectorExpr) bool {
	if x, ok := s.X.(*ast.Ident); ok {
		switch x.Name {
		case "async", "election", "group", "quorum":
			return true
		case "health":
			return !slices.Contains([]string{"Problem", "Progress", "RetriesFail", "CorrectParameters"}, s.Sel.Name)
		}
	}
	return slices.Contains(strings.Fields("Lease Replication SemiSync SemiSyncEnabled Source Group GroupReplication Membership"), s.Sel.Name)
}

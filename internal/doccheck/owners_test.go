package doccheck

import (
	"go/ast"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

const (
	reconcilerPackage = "controllers/topology"
	ruleTree          = reconcilerPackage + "/"
)

// aroundRules build or describe a decision's input, and decide nothing.
var aroundRules = []string{ruleTree + "facts", ruleTree + "snapshot", ruleTree + "explain"}

// transitionFields are written only by package transition, like the fields of the transition itself.
var transitionFields = []string{
	"ClusterStatus.PrimaryTransition", "ClusterStatus.TargetPrimary", "ClusterStatus.TargetPrimaryTimestamp", "Decision.FirstOnly",
}

// lossEvidence are the fields that show whether a commit may have been lost.
var lossEvidence = []string{
	"SemiSyncStatus.Lapse", "SemiSyncStatus.Effective", "SemiSyncStatus.Active", "AutoReinitStatus.MayLapse",
	"ClusterStatus.PrimaryShutdown", "Snapshot.PrimaryShutDown", "Server.ShutDown", "Report.Lapse",
	"MySQL.RelayLogLost", "SemiSync.RelayLogUnsynced", "SemiSyncConfiguration.DataDurability",
}

// typedPackage is the source of a package with its field selections.
type typedPackage struct {
	files      []*ast.File
	selections map[*ast.SelectorExpr]*types.Selection
}

// field returns Type.Field for a selection, or "". shared is false for a field of a local copy.
func (p typedPackage) field(n ast.Node) (name string, shared bool) {
	e, _ := n.(*ast.SelectorExpr)
	s := p.selections[e]
	if s == nil || s.Kind() != types.FieldVal {
		return "", false
	}
	owner := s.Recv().String()
	return owner[strings.LastIndex(owner, ".")+1:] + "." + s.Obj().Name(), s.Indirect()
}

// transitionWrites returns the fields of package transition that a statement assigns.
func (p typedPackage) transitionWrites(n ast.Node) (fields []string) {
	var targets []ast.Expr
	switch n := n.(type) {
	case *ast.AssignStmt:
		targets = n.Lhs
	case *ast.IncDecStmt:
		targets = []ast.Expr{n.X}
	}
	for _, e := range targets {
		name, shared := p.field(e)
		inTransition := strings.HasPrefix(name, "PrimaryTransition.") || strings.HasPrefix(name, "Revocation.")
		if slices.Contains(transitionFields, name) || shared && inTransition {
			fields = append(fields, name)
		}
	}
	return fields
}

// typedRules type-checks the packages that make a topology decision, and the reconciler that carries it out.
func typedRules(t *testing.T, fset *token.FileSet) map[string]typedPackage {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "go", "list", "-export", "-deps", "-f", "{{.ImportPath}} {{.Export}}", module+reconcilerPackage).Output()
	if err != nil {
		t.Fatal(err)
	}
	exports := map[string]string{}
	for line := range strings.Lines(string(out)) {
		path, file, _ := strings.Cut(strings.TrimSpace(line), " ")
		exports[path] = file
	}
	config := types.Config{Importer: importer.ForCompiler(fset, "gc", func(path string) (io.ReadCloser, error) { return os.Open(exports[path]) })}
	all := map[string]typedPackage{}
	for path := range exports {
		if name := strings.TrimPrefix(path, module); within(name, reconcilerPackage) && !slices.Contains(aroundRules, name) {
			p := typedPackage{parseSources(t, fset, name), map[*ast.SelectorExpr]*types.Selection{}}
			if _, err := config.Check(path, fset, p.files, &types.Info{Selections: p.selections}); err != nil {
				t.Fatal(err)
			}
			all[name] = p
		}
	}
	return all
}

func TestSafetyFieldsHaveOneOwner(t *testing.T) {
	fset, unseen := token.NewFileSet(), slices.Concat(transitionFields, lossEvidence)
	for name, p := range typedRules(t, fset) {
		belongs := func(n ast.Node, what, owner string) {
			unseen = slices.DeleteFunc(unseen, func(s string) bool { return s == what })
			if name != ruleTree+owner {
				t.Errorf("%s: %s belongs in package %s", fset.Position(n.Pos()), what, owner)
			}
		}
		for _, file := range p.files {
			for n := range ast.Preorder(file) {
				// The reconciler gathers and measures the evidence.
				if field, _ := p.field(n); slices.Contains(lossEvidence, field) && name != reconcilerPackage {
					belongs(n, field, "durability")
				}
				for _, field := range p.transitionWrites(n) {
					belongs(n, field, "transition")
				}
			}
		}
	}
	if len(unseen) > 0 {
		t.Errorf("the check found no use of %q", unseen)
	}
}

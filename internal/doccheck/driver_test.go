package doccheck

import (
	"go/ast"
	"go/token"
	"path"
	"slices"
	"strings"
	"testing"
)

// driverSetups are the names that configure a connection, by import path.
var driverSetups = map[string][]string{
	"database/sql":                   {"Open"},
	"github.com/go-sql-driver/mysql": {"Config", "NewConfig", "ParseDSN", "NewConnector", "MySQLDriver"},
}

// Tests are exempt, so that they do not share a fault with the code that they judge.
func TestOnlySQLConnConfiguresTheDriver(t *testing.T) {
	fset, allowed := token.NewFileSet(), 0
	for importPath, p := range list(t) {
		pkg := strings.TrimPrefix(importPath, module)
		usesSQL := slices.ContainsFunc(p.Imports, func(i string) bool { return driverSetups[i] != nil })
		if !usesSQL || within(pkg, "instance/testing") {
			continue
		}
		for _, file := range parseSources(t, fset, pkg) {
			for _, at := range driverSetupsIn(file) {
				if pkg == "internal/mysql/sqlconn" {
					allowed++
				} else {
					t.Errorf("%s configures the driver; use sqlconn.Config", fset.Position(at))
				}
			}
		}
	}
	if allowed == 0 {
		t.Error("internal/mysql/sqlconn has no driver setup, so this test checks nothing")
	}
}

func driverSetupsIn(file *ast.File) (found []token.Pos) {
	setups := map[string][]string{}
	for _, i := range file.Imports {
		imported := strings.Trim(i.Path.Value, `"`)
		name := path.Base(imported)
		if i.Name != nil {
			name = i.Name.Name
		}
		setups[name] = driverSetups[imported]
	}
	for node := range ast.Preorder(file) {
		if s, ok := node.(*ast.SelectorExpr); ok {
			if pkg, ok := s.X.(*ast.Ident); ok && slices.Contains(setups[pkg.Name], s.Sel.Name) {
				found = append(found, s.Pos())
			}
		}
	}
	return found
}

package flavor_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"cnmsql.co/operator/internal/mysql/flavor"
)

func TestTheMySQLTableIsComplete(t *testing.T) {
	onlyMariaDB := strings.Fields(`Facts.Positions RelayLog Sessions.Variables Sessions.BlockCommits Events.Identity Events.Writer
		Events.StartScheduler Events.StopScheduler MetricNames.Alias MetricNames.Constants Heartbeat.AckRequest
		Accounts.SetPasswords Replication.AckReceiver Writes.LoginCheck Writes.LimitLogins Writes.UnlimitLogins`)
	var check func(name string, v reflect.Value)
	check = func(name string, v reflect.Value) {
		switch {
		case slices.Contains(onlyMariaDB, strings.TrimPrefix(name, "Dialect.")):
		case v.Kind() == reflect.Struct:
			for field, value := range v.Fields() {
				if field.IsExported() {
					check(name+"."+field.Name, value)
				}
			}
		case v.Kind() != reflect.Bool && v.IsZero():
			t.Errorf("%s is not set", name)
		}
	}
	check("Dialect", reflect.ValueOf(*server(t, "9.7.4").Dialect()))
}

func TestTheDefaultDialectIsMySQL(t *testing.T) {
	var none *flavor.Dialect
	if none.OrDefault() != flavor.Default() || (flavor.Server{}).Dialect() != flavor.Default() || flavor.Default().Name != "MySQL" {
		t.Error("the default dialect is not MySQL's")
	}
}

// inspect visits the syntax of the non-test Go files below directories of the module.
func inspect(t *testing.T, dirs []string, visit func(path string, n ast.Node)) {
	t.Helper()
	for _, dir := range dirs {
		err := filepath.WalkDir(filepath.Join("../../..", dir), func(path string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
				return err
			}
			file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
			if err == nil {
				for n := range ast.Preorder(file) {
					visit(strings.TrimPrefix(path, "../../../"), n)
				}
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}

// flavorName is X for the expression flavor.X, otherwise empty.
func flavorName(n ast.Node) string {
	if s, ok := n.(*ast.SelectorExpr); ok {
		if pkg, ok := s.X.(*ast.Ident); ok && pkg.Name == "flavor" {
			return s.Sel.Name
		}
	}
	return ""
}

// capabilityUsers lists, for capabilities that only one flavor has, the path prefixes of the code that uses them.
var capabilityUsers = map[string]string{
	"DataTools": `controllers/accounts/passwords/ controllers/backup/ instance/backup/basebackup/
		instance/manager/ instance/provision/join instance/provision/seed`,
	"Positions":      "instance/server/mysql/ instance/replicacluster/status",
	"TruncateOption": "instance/replication/relaylog/",
	"AckRequest":     "instance/replication/liveness/",
	"ClonePlugin":    "internal/mysql/mycnf/",
	"KeepsRelayLog": `controllers/topology/switchover/catchup/ controllers/topology/sim/ instance/replication/ instance/server/mysql/
		instance/replication/relaylog/ instance/replicacluster/connection`,
	"KillEndsAckWait": "instance/server/diskfull/lock.go instance/replication/cancelguard/ instance/server/mysql/",
	"OneAck":          "controllers/semisync/",
	"EarlyStopHangs":  "instance/server/mysqld/",
	"Stamps": `instance/replicacluster/heartbeats instance/manager/ instance/server/mysql/ instance/provision/
		internal/replicacluster/source/read plugin/dumpfilter/`,
}

// checked returns the expressions that a node tests, compares or returns.
func checked(n ast.Node) []ast.Expr {
	switch n := n.(type) {
	case *ast.BinaryExpr:
		return []ast.Expr{n.X, n.Y}
	case *ast.UnaryExpr:
		return []ast.Expr{n.X}
	case *ast.IfStmt:
		return append(assigned(n.Init), n.Cond)
	case *ast.SwitchStmt:
		return assigned(n.Init)
	case *ast.CaseClause:
		return n.List
	case *ast.ReturnStmt:
		return n.Results
	}
	return nil
}

func assigned(s ast.Stmt) []ast.Expr {
	if a, ok := s.(*ast.AssignStmt); ok {
		return slices.Clone(a.Rhs)
	}
	return nil
}

// member is Y for the expressions x.Y and x.Y(), otherwise empty.
func member(e ast.Expr) string {
	if call, ok := e.(*ast.CallExpr); ok && len(call.Args) == 0 {
		e = call.Fun
	}
	if s, ok := e.(*ast.SelectorExpr); ok {
		return s.Sel.Name
	}
	return ""
}

func TestOnlyTheUsersOfACapabilityCheckForIt(t *testing.T) {
	inspect(t, []string{"cmd", "controllers", "instance", "internal", "plugin", "webhooks"}, func(path string, n ast.Node) {
		within := func(prefix string) bool { return strings.HasPrefix(path, prefix) }
		for _, e := range checked(n) {
			users, listed := capabilityUsers[member(e)]
			if listed && !within("internal/mysql/flavor/") && !slices.ContainsFunc(strings.Fields(users), within) {
				t.Errorf("%s checks for %s: call IsMariaDB if it means the flavor, or else add it to capabilityUsers", path, member(e))
			}
		}
	})
}

func TestTheManagerTakesItsSQLFromTheDialect(t *testing.T) {
	statement := regexp.MustCompile("^[\"`](ALTER|CHANGE|CLONE|CREATE|DELETE|DROP|FLUSH|GRANT|KILL|PURGE|RESET|SELECT|SET|SHOW|START|STOP) ")
	constants := []string{"CloseForWrites", "OpenForWrites", "RefuseClients", "AdmitClients", "ShowReplicaStatus", "ShowReplicas", "ReloadTLS", "Identified"}
	dirs := []string{"instance/monitoring", "instance/manager", "instance/server/mysql", "instance/provision"}
	inspect(t, dirs, func(path string, n ast.Node) {
		// The first only parses statements, and the second has its own for each flavor.
		if strings.HasPrefix(path, "instance/monitoring/querylog/") || strings.HasPrefix(path, "instance/manager/backup/comparison") {
			return
		}
		if literal, ok := n.(*ast.BasicLit); ok && statement.MatchString(literal.Value) {
			t.Errorf("%s has the statement %s: move it to flavor.Dialect", path, literal.Value)
		}
		if name := flavorName(n); slices.Contains(constants, name) {
			t.Errorf("%s uses flavor.%s, which is MySQL's: read it from the flavor.Dialect", path, name)
		}
	})
}

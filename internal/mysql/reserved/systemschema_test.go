package reserved_test

import (
	"os"
	"slices"
	"strings"
	"testing"

	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/reserved"
)

func TestOnlyReservedIgnoresCase(t *testing.T) {
	type membership struct{ server, operator, reserved bool }
	for name, want := range map[string]membership{
		"sys":          {server: true, reserved: true},
		"SYS":          {reserved: true},
		"heartbeat":    {operator: true, reserved: true},
		"cnmsql_local": {operator: true, reserved: true},
		"mysql2":       {},
		"":             {},
	} {
		got := membership{reserved.ServerSchemas().Contains(name), reserved.OperatorSchemas().Contains(name), reserved.Reserved(name)}
		if got != want {
			t.Errorf("%q: got %+v, want %+v", name, got, want)
		}
	}
}

func TestASetIsAnOperandOfIn(t *testing.T) {
	const want = "(CAST('sys' AS BINARY), CAST('#mysql50#lost+found' AS BINARY))"
	if got := (reserved.Schemas{"sys"}).With(reserved.LostAndFound).SQL(); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// The released CRD accepts flavor.LocalDatabase, and must not become stricter. The webhook refuses that name.
func TestTheCRDReservesTheSameNames(t *testing.T) {
	types, err := os.ReadFile("../../../api/v1alpha1/data_types.go")
	if err != nil {
		t.Fatal(err)
	}
	names := slices.DeleteFunc(reserved.AllSchemas(), func(name string) bool { return name == flavor.LocalDatabase })
	rule := `rule="!(self.lowerAscii() in ['` + strings.Join(names, "', '") + `'])"`
	if !strings.Contains(string(types), rule) {
		t.Errorf("spec.bootstrap.initdb.database lacks %s", rule)
	}
}

package remedies

import (
	"os"
	"regexp"
	"testing"

	"cnmsql.co/operator/instance/testing/mysqltest"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// advised returns what the pattern's group matches on a topic page.
func advised(t *testing.T, page, pattern string) string {
	t.Helper()
	text, err := os.ReadFile("../../../docs/topics/" + page)
	check(t, err)
	found := regexp.MustCompile(pattern).FindSubmatch(text)
	if found == nil {
		t.Fatalf("%s has nothing that matches %s", page, pattern)
	}
	return string(found[1])
}

func startPrimary(t *testing.T, o mysqltest.Options) *mysqltest.Server {
	t.Helper()
	s := mysqltest.Start(t, "primary", o)
	check(t, s.SQL.OpenWrites(t.Context()))
	return s
}

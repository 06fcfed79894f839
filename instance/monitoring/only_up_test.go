package monitoring_test

import (
	"strings"
	"testing"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/monitoring"
)

func TestWithoutDefaultQueriesOnlyMySQLUpIsLeft(t *testing.T) {
	f := &fakeServer{rows: map[string][][]string{"SHOW GLOBAL STATUS": {{"Threads_running", "3"}}}}
	body := scrape(t, endpoint(monitoring.NewExporter(monitoring.ExporterOptions{Server: f, OnlyUp: func() bool { return true }, Log: logr.Discard()})))
	expectLines(t, body, "mysql_up 1", "cnmsql_instance_up 0")
	if strings.Count(body, "\nmysql_") != 1 || len(f.asked) != 1 {
		t.Errorf("asked %q for:\n%s", f.asked, body)
	}
}

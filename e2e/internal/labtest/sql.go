package labtest

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/onsi/gomega"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"cnmsql.co/operator/e2e/framework"
)

// AsRoot runs a query on an instance as a user would, and returns the words of the result.
func AsRoot(t *testing.T, e *framework.Environment, key client.ObjectKey, instance, statement string) ([]string, error) {
	t.Helper()
	out, err := e.Kubectl(t.Context(), "cnmsql", "mysql", key.Name, instance, "-n", key.Namespace, "--", "--skip-column-names", "--execute", statement)
	return strings.Fields(out), err
}

// AsRootInPod is a command that runs one of the server's client programs without the plugin.
func AsRootInPod(instance, program, args string) string {
	return fmt.Sprintf(`kubectl exec -i %s -c mysql -- sh -c 'MYSQL_PWD=$(cat /etc/cnmsql/credentials/root/password) %s -S /run/cnmsql/mysql.sock -u root %s'`,
		instance, program, args)
}

// Asked queries an instance for one value, retrying until it responds.
func Asked(t *testing.T, e *framework.Environment, key client.ObjectKey, name, query string, args ...any) string {
	t.Helper()
	db, err := e.Database(t.Context(), key)
	Must(t, err)
	direct, err := db.Open(name)
	Must(t, err)
	defer func() { Must(t, direct.Close()) }()
	value := ""
	gomega.NewWithT(t).Eventually(func() error { return direct.QueryRowContext(t.Context(), query, args...).Scan(&value) }, "20s", "100ms").Should(gomega.Succeed(), query)
	return value
}

// IncidentSession runs statements as the application, in a session that lasts until the test ends. It returns its ID.
func IncidentSession(t *testing.T, e *framework.Environment, key client.ObjectKey, name string, statements ...string) (id int64) {
	t.Helper()
	app, err := e.Database(t.Context(), key)
	Must(t, err)
	app.Patience = time.Minute
	db, err := app.Open(name)
	Must(t, err)
	t.Cleanup(func() { _ = db.Close() })
	gomega.NewWithT(t).Eventually(func() error { return db.PingContext(t.Context()) }, "30s", "200ms").Should(gomega.Succeed())
	conn, err := db.Conn(t.Context())
	Must(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	Must(t, conn.QueryRowContext(t.Context(), "SELECT CONNECTION_ID()").Scan(&id))
	for _, statement := range statements {
		_, err := conn.ExecContext(t.Context(), statement)
		Must(t, err)
	}
	return id
}

// QueryRow reads one value from a host.
func QueryRow(ctx context.Context, login *framework.Database, host, query string, into *string) error {
	db, err := login.Open(host)
	if err != nil {
		return err
	}
	defer db.Close()
	return db.QueryRowContext(ctx, query).Scan(into)
}

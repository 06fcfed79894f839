package mysql_test

import (
	"testing"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
)

func TestOnlyAShutdownByAClientIsCounted(t *testing.T) {
	mysqltest.Extended(t)
	t.Parallel()
	g, s := gomega.NewWithT(t), mysqltest.Start(t, "a", mysqltest.Options{})
	statements := []string{"SHUTDOWN"}
	if mysqltest.IsMySQL(t) {
		statements = append(statements, "RESTART")
	}
	for n, statement := range statements {
		_, _ = s.Control(t).ExecContext(t.Context(), statement) // The server may close the session first.
		g.Eventually(s.Supervisor.State, waitTimeout).Should(gomega.HaveField("Shutdowns", 2*(n+1)), "from the log, then from the exit")
		g.Eventually(s.Supervisor.State, waitTimeout).Should(gomega.HaveField("Server", protocol.ServerStarting))
		g.Eventually(s.Supervisor.State, waitTimeout).Should(gomega.HaveField("Server", protocol.ServerRunning))
	}
	must(t, s.Supervisor.Stop(t.Context()))
	g.Expect(s.Supervisor.State().Shutdowns).To(gomega.Equal(2 * len(statements)))
}

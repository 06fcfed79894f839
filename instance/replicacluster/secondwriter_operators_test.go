package replicacluster_test

import (
	"cmp"
	"os"
	"testing"
	"time"

	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/replicacluster/source"
)

func TestACutoverOutwaitsAnOperatorThatClearsReadOnly(t *testing.T) {
	mysqltest.Extended(t)
	root := cmp.Or(os.Getenv("CNMSQL_SOURCE_ROOT"), mysqltest.Root(t))
	s := &oldServer{WithT: NewWithT(t), t: t, d: mysqltest.DialectAt(root), socket: mysqltest.StartPlain(t, root)}
	s.root, s.db = s.login("root"), mysqltest.Connect(t, s.socket, "root", "")
	s.exec(dropRemoteRoot, "FLUSH PRIVILEGES", "CREATE DATABASE sys_operator", "CREATE USER sys_operator, orchestrator",
		"GRANT ALL ON *.* TO sys_operator, orchestrator")
	reader := source.Reader{Dialect: s.d, Confirmed: "root@localhost"}
	obstacles := func(seconds int) (list []*protocol.SourceProblem) {
		for range seconds {
			reader.Now += time.Second
			state, err := s.cutover.Read(t.Context(), s.db, reader)
			s.Expect(err).NotTo(HaveOccurred())
			list = append(list, state.Obstacle)
		}
		return list
	}
	stop := "SET GLOBAL super_read_only = ON"
	if s.d.IsMariaDB() {
		stop = "SET GLOBAL read_only = ON"
	}
	for range 4 {
		s.exec(stop)
		s.Expect(obstacles(6)).To(HaveEach(HaveField("Reason", BeEquivalentTo(api.ReasonSourceNotChecked))))
		execute(t, s.login("orchestrator"), "SET GLOBAL read_only = OFF")
		s.Expect(obstacles(1)).To(HaveEach(HaveField("Message", ContainSubstring("spec.readOnly"))))
	}
	execute(t, s.login("orchestrator"), "SET GLOBAL read_only = ON")
	s.Expect(obstacles(20)[19]).To(BeNil())
	reader.Confirmed = ""
	s.Expect(obstacles(1)).To(HaveEach(HaveField("Message", ContainSubstring("root@localhost"))), "kubectl exec reaches that account")
}

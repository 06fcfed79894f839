package config

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/go-logr/logr"
	. "github.com/onsi/gomega"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/internal/mysql/flavor"
)

func TestTmpDirIsOnTheDataVolumeAndEmptyAtEachStart(t *testing.T) {
	g := NewWithT(t)
	cluster := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "c", Namespace: "ns", ResourceVersion: "1"}, Spec: api.ClusterSpec{Instances: 1}}
	cluster.Default()
	server, err := flavor.Detect("8.4.3")
	g.Expect(err).NotTo(HaveOccurred())
	paths := Paths{Data: t.TempDir(), Binlog: "/none", Run: t.TempDir(), MySQLTLS: "/mysql-tls"}
	c := &Configurer{
		Options: Options{
			Port: api.PortMySQL, Cluster: func() *api.Cluster { return cluster }, Log: logr.Discard(),
			Instance: "c-1", Paths: paths, Mysqld: func(...string) mysqld.Command { return mysqld.Command{} },
		},
		server: &server,
	}
	tmp := filepath.Join(paths.Layout().State, "tmp")
	g.Expect(tmp).To(And(HavePrefix(paths.Data), Not(HavePrefix(paths.Layout().Data))))

	g.Expect(c.Prepare(t.Context())).Error().NotTo(HaveOccurred())
	g.Expect(os.ReadFile(c.File())).To(ContainSubstring("\ntmpdir = " + tmp + "\n"))

	lock := filepath.Join(paths.Layout().State, "lock")
	g.Expect(os.Mkdir(filepath.Join(tmp, "sort"), 0o750)).To(Succeed())
	for _, file := range []string{filepath.Join(tmp, "#sql1_1.ibd"), filepath.Join(tmp, "sort", "ib1"), lock} {
		g.Expect(os.WriteFile(file, []byte("x"), 0o600)).To(Succeed())
	}
	g.Expect(c.Prepare(t.Context())).Error().NotTo(HaveOccurred())
	g.Expect(os.ReadDir(tmp)).To(BeEmpty())
	g.Expect(lock).To(BeARegularFile())
}

func TestAConfiguredTmpDirIsNotEmptied(t *testing.T) {
	g := NewWithT(t)
	paths := Paths{Data: t.TempDir(), Tmp: t.TempDir()}
	file := filepath.Join(paths.Tmp, "other")
	g.Expect(os.WriteFile(file, nil, 0o600)).To(Succeed())
	g.Expect(paths.resetTmpDir()).To(Succeed())
	g.Expect(file).To(BeARegularFile())
}

package config

import (
	"os"
	"path/filepath"
	"testing"

	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/mycnf"
)

func TestTheVolumeIsMeasuredOncePerPod(t *testing.T) {
	g, data := NewWithT(t), t.TempDir()
	container := func(run string) mycnf.Volume {
		c := &Configurer{Options: Options{Paths: Paths{Data: data, Binlog: "/none", Run: run}}}
		g.Expect(c.pinVolume()).To(Succeed())
		return c.tuningInput(&api.Cluster{}).Volume
	}
	pod := t.TempDir()
	first := container(pod)
	g.Expect(first.Size).To(BeNumerically(">", first.Free))
	redo := filepath.Join(data, "data", "#innodb_redo")
	g.Expect(os.MkdirAll(redo, 0o750)).To(Succeed())
	g.Expect(os.WriteFile(filepath.Join(redo, "#ib_redo1"), make([]byte, 8192), 0o600)).To(Succeed())
	g.Expect(container(pod)).To(Equal(first))
	g.Expect(container(t.TempDir()).Redo).To(BeEquivalentTo(8192))
}

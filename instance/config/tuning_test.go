package config

import (
	"os"
	"path/filepath"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/config/reload"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/mycnf"
)

func TestTheVolumeIsMeasuredOncePerPod(t *testing.T) {
	g, data := NewWithT(t), t.TempDir()
	container := func(run string) mycnf.Volume {
		c := &Configurer{Options: Options{Paths: Paths{Data: data, Binlog: "/none", Run: run}}}
		g.Expect(c.pinVolume()).To(Succeed())
		return c.input(flavor.Server{}, &api.Cluster{}).Tuning.Volume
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

func TestReadThreadsFollowTheCPUsThatThePodStartedWith(t *testing.T) {
	const option = "innodb_read_io_threads"
	for name, tc := range map[string]struct {
		version, cpus string
		parameters    map[string]string
		want          string
	}{
		"no request":           {"8.4.3", "0", nil, "4"},
		"a small Pod":          {"9.7.0", "500m", nil, "4"},
		"a large Pod":          {"8.4.3", "24", nil, "12"},
		"the server's maximum": {"8.4.3", "192", nil, "64"},
		"the user's value":     {"8.4.3", "24", map[string]string{"innodb-read-io-threads": "2"}, ""},
		"a fixed default":      {"8.0.40", "24", nil, ""},
		"MariaDB":              {"11.8.2-MariaDB", "24", nil, ""},
	} {
		t.Run(name, func(t *testing.T) {
			g, cluster := NewWithT(t), &api.Cluster{}
			cluster.Name, cluster.Spec.MySQL.Parameters = "c", tc.parameters
			cluster.Default()
			server, err := flavor.Detect(tc.version)
			g.Expect(err).NotTo(HaveOccurred())
			c := newConfigurer(t, nil)
			c.Paths.Run = t.TempDir()
			cluster.Spec.Resources.Requests = corev1.ResourceList{corev1.ResourceCPU: resource.MustParse(tc.cpus)}
			g.Expect(c.beginSize(cluster)).To(Succeed())

			cluster.Spec.Resources.Requests[corev1.ResourceCPU] = resource.MustParse("40")
			g.Expect(c.commitSize(reload.Size{Request: api.ResizeRequest{ID: "resized"}})).To(Succeed())
			render := func(tuning api.Tuning) string {
				cluster.Spec.MySQL.Tuning = tuning
				text, err := mycnf.Render(c.input(server, cluster))
				g.Expect(err).NotTo(HaveOccurred())
				return text
			}
			added := mycnf.Diff(render(api.TuningV1), render(api.TuningV2))
			if tc.want == "" {
				g.Expect(added).To(BeEmpty())
			} else {
				g.Expect(added).To(ConsistOf(mycnf.Change{Names: []string{option}, Value: tc.want}))
			}
		})
	}
}

package doccheck

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	schedulingv1 "k8s.io/api/scheduling/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/webhooks/validate"
)

var yamlBlock = regexp.MustCompile("(?s)```yaml\n(.*?) *```")

// The e2e suite applies these manifests with smaller sizes. This test checks them unchanged, and needs no lab.
func TestManifestsPassValidationWithoutWarnings(t *testing.T) {
	for _, page := range []string{
		"../README.md", "topics/laptop.md", "topics/production.md", "topics/backup.md", "topics/migration.md", "topics/second-region.md",
		"topics/change-capture.md",
	} {
		// A block without a kind is a merge patch of the quick start's Cluster.
		demo := decode(t, read(t, "../config/samples/mysql_v1alpha1_cluster.yaml"), &api.Cluster{})
		blocks := yamlBlock.FindAllStringSubmatch(read(t, page), -1)
		if len(blocks) == 0 {
			t.Errorf("%s has no manifests", page)
		}
		for _, block := range blocks {
			name, _, _ := strings.Cut(block[1], "\n")
			t.Run(page+"/"+strings.TrimLeft(name, "# "), func(t *testing.T) {
				for document := range strings.SplitSeq(block[1], "\n---\n") {
					checkManifest(t, document, demo)
				}
			})
		}
	}
}

func checkManifest(t *testing.T, document string, patched *api.Cluster) {
	t.Helper()
	var meta metav1.TypeMeta
	must(t, yaml.Unmarshal([]byte(document), &meta))
	switch meta.Kind {
	case "":
		known := validate.Advice(patched) // the sample has no store
		checkCluster(t, decode(t, document, patched).DeepCopy(), known...)
	case "Cluster":
		checkCluster(t, decode(t, document, &api.Cluster{}))
	case "ScheduledBackup":
		s := decode(t, document, &api.ScheduledBackup{})
		if errs, warnings := validate.ScheduledBackup(s), validate.ScheduledBackupAdvice(s); len(errs)+len(warnings) > 0 {
			t.Errorf("errors: %v; warnings: %q", errs, warnings)
		}
	case "Pod":
		decode(t, document, &corev1.Pod{})
	case "PersistentVolumeClaim":
		decode(t, document, &corev1.PersistentVolumeClaim{})
	case "PriorityClass":
		decode(t, document, &schedulingv1.PriorityClass{})
	default:
		t.Errorf("add the kind %s to this test", meta.Kind)
	}
}

func checkCluster(t *testing.T, c *api.Cluster, known ...string) {
	t.Helper()
	c.DefaultStored(nil)
	// An account that copies the whole server needs *.*, and admission says what that exposes.
	if roles := c.ManagedRoles(); len(roles) == 1 && len(roles[0].Privileges) > 0 && slices.Contains(roles[0].Privileges[0].Privileges, "REPLICATION SLAVE") {
		known = append(known, validate.RolesExposure(c).Warnings...)
	}
	warnings := slices.DeleteFunc(validate.Advice(c), func(w string) bool { return slices.Contains(known, w) })
	if errs := validate.Cluster(c); len(errs)+len(warnings) > 0 {
		t.Errorf("errors: %v; warnings: %q", errs, warnings)
	}
}

// decode rejects unknown fields.
func decode[T any](t *testing.T, document string, into *T) *T {
	t.Helper()
	must(t, yaml.UnmarshalStrict([]byte(document), into))
	return into
}

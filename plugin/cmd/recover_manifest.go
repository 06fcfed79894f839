package cmd

import (
	"cmp"
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/webhooks/validate"
)

// labelDeletionProtection makes an admission policy refuse the deletion of a Cluster.
const labelDeletionProtection = "mysql.cnmsql.co/deletion-protection"

// recoveredCluster returns a new Cluster with the source's spec, bootstrapped from the source's archive. It leaves out what
// belongs to the source alone, so that both can run side by side, and returns a note on each difference.
func recoveredCluster(source *api.Cluster, name string, recovery api.RecoveryConfiguration) (*api.Cluster, []string, error) {
	if name == source.Name {
		return nil, nil, fmt.Errorf("a recovery creates a new Cluster and never overwrites %s: choose another name", name)
	}
	c := &api.Cluster{
		TypeMeta:   metav1.TypeMeta{APIVersion: api.GroupVersion.String(), Kind: "Cluster"},
		ObjectMeta: metav1.ObjectMeta{Namespace: source.Namespace, Name: name},
		Spec:       *source.Spec.DeepCopy(),
	}
	s := &c.Spec
	notes := separate(c, source)
	if value, protected := source.Labels[labelDeletionProtection]; protected {
		c.Labels = map[string]string{labelDeletionProtection: value}
		notes.add("Kept the label %s of %s.", labelDeletionProtection, source.Name)
	}
	recovery.Source, recovery.ArchiveID = source.Name, cmp.Or(recovery.ArchiveID, string(source.UID))
	s.Bootstrap = &api.BootstrapConfiguration{Recovery: &recovery}
	s.ExternalClusters = []api.ExternalCluster{{Name: source.Name, Store: c.BackupStore()}}
	data, binlog := source.VolumeSizes()
	growTo(&s.Storage, &data)
	growTo(s.BinlogStorage, &binlog)
	if grown := source.Status.GrownStorage; grown != nil {
		growTo(&s.Storage, grown.Size)
		growTo(s.BinlogStorage, grown.BinlogSize)
	}
	if errs := validate.Create(c); len(errs) > 0 {
		return nil, nil, fmt.Errorf("the new Cluster would be refused: %w", errs.ToAggregate())
	}
	return c, notes, nil
}

// growTo requests the size that automatic growth has reached, since the data may not fit the size in the spec.
func growTo(storage *api.StorageConfiguration, grown *resource.Quantity) {
	if storage == nil || grown == nil || grown.Cmp(storage.Size) <= 0 {
		return
	}
	storage.Size = *grown
	if storage.MaxSize != nil && storage.MaxSize.Cmp(*grown) < 0 {
		storage.MaxSize = nil
	}
}

// printManifest writes valid YAML: the comments, then the object.
func printManifest(o Options, c runtime.Object, comments ...string) error {
	text, err := manifest(c)
	if err != nil {
		return err
	}
	var head strings.Builder
	for _, line := range comments {
		head.WriteString("# " + strings.ReplaceAll(line, "\n", " ") + "\n")
	}
	if _, err = fmt.Fprint(o.Out, &head); err == nil {
		_, err = fmt.Fprintf(o.dataOut(), "%s", text)
	}
	return err
}

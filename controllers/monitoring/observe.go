package monitoring

import (
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

// polled is the outcome of the API requests for one Cluster. It is kept because reports change more often.
type polled struct {
	uid        types.UID
	generation int64
	at         time.Time
	// configured reports whether the Cluster had spec.monitoring.
	configured bool

	queries protocol.QuerySet
	// invalid says why files and queries were left out.
	invalid []string
	// scraped reports whether the Cluster's own PodMonitor exists.
	scraped bool
	// podMonitor is set if the PodMonitor is not as requested.
	podMonitor *metav1.Condition
}

// refresh reads the query files and applies the PodMonitor, unless it did so a moment ago.
func (r *reconciler) refresh(ctx context.Context, c *api.Cluster) (*polled, error) {
	key := client.ObjectKeyFromObject(c)
	last, _ := r.polled.Get(key)
	if last == nil || last.uid != c.UID {
		last = &polled{configured: meta.FindStatusCondition(c.Status.Conditions, api.ConditionMonitoringReady) != nil}
	}
	sameSpec := last.generation == c.Generation
	if sameSpec && time.Since(last.at) < r.poll {
		return last, nil
	}
	p := &polled{uid: c.UID, generation: c.Generation, at: time.Now(), configured: c.Spec.Monitoring != nil}
	files, err := r.files(ctx, c)
	if err != nil {
		return nil, err
	}
	p.queries, p.invalid = assemble(files)
	switch {
	case p.configured && c.Spec.Monitoring.EnablePodMonitor:
		p.scraped, p.podMonitor, err = r.applyPodMonitor(ctx, c)
	case !sameSpec && last.configured:
		err = r.deletePodMonitor(ctx, c)
	}
	if err != nil {
		return nil, err
	}
	r.polled.Put(key, p)
	return p, nil
}

// file is a query file, or why it cannot be read.
type file struct {
	kind, name, key string
	text            []byte
	problem         string
}

const kindSecret = "Secret"

func (r *reconciler) files(ctx context.Context, c *api.Cluster) ([]file, error) {
	m := c.Spec.Monitoring
	if m == nil {
		return nil, nil
	}
	var files []file
	for _, ref := range m.CustomQueriesConfigMap {
		files = append(files, file{kind: "ConfigMap", name: ref.Name, key: ref.Key})
	}
	for _, ref := range m.CustomQueriesSecret {
		files = append(files, file{kind: kindSecret, name: ref.Name, key: ref.Key})
	}
	for i := range files {
		f := &files[i]
		switch found, err := r.read(ctx, c.Namespace, f); {
		case apierrors.IsNotFound(err):
			f.problem = "the " + f.kind + " does not exist: create it, or correct spec.monitoring.customQueries" + f.kind
		case apierrors.IsForbidden(err):
			f.problem = "the operator may not read it; " + remedyRights
		case err != nil:
			// The queries stay as they are: the file may be fine.
			return nil, fmt.Errorf("reading %s %s: %w", f.kind, f.name, err)
		case !found:
			f.problem = "the key does not exist: add it, or correct spec.monitoring.customQueries" + f.kind
		}
	}
	return files, nil
}

// read sets a file's text.
func (r *reconciler) read(ctx context.Context, namespace string, f *file) (found bool, err error) {
	key := client.ObjectKey{Namespace: namespace, Name: f.name}
	if f.kind == kindSecret {
		secret := &corev1.Secret{}
		err = r.live.Get(ctx, key, secret)
		f.text, found = secret.Data[f.key]
		return found, err
	}
	configMap := &corev1.ConfigMap{}
	err = r.live.Get(ctx, key, configMap)
	if text, is := configMap.Data[f.key]; is {
		f.text = []byte(text)
		return true, err
	}
	f.text, found = configMap.BinaryData[f.key]
	return found, err
}

// reports returns the present reports, in the order of the instances.
func (r *reconciler) reports(c *api.Cluster) []*protocol.Report {
	var all []*protocol.Report
	for _, name := range c.Status.InstanceNames {
		if report, age, ok := r.instances.Report(client.ObjectKeyFromObject(c), name); ok && age <= protocol.SilentAfter {
			report.Instance = name
			all = append(all, &report)
		}
	}
	return all
}

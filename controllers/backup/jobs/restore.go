package jobs

import (
	"context"
	"encoding/json"
	"fmt"
	"path"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"cnmsql.co/operator/internal/protocol"
)

// labelReads on a restore Job names the Cluster whose backups it reads.
const labelReads = "mysql.cnmsql.co/restore-source"

// restores reports whether a Job reads the store for a Restore. Its clean-up Job does not.
func restores(j protocol.Job) bool { return j.Restore != nil && !j.Restore.CleanUp }

// reading returns the name of an unfinished restore Job that reads the backups of a Cluster, or "".
func reading(ctx context.Context, reader client.Reader, namespace, cluster string) (string, error) {
	var list batchv1.JobList
	if err := reader.List(ctx, &list, client.InNamespace(namespace), client.MatchingLabels{labelReads: cluster}); err != nil {
		return "", fmt.Errorf("listing the Jobs that read the backups of Cluster %s: %w", cluster, err)
	}
	for i := range list.Items {
		if job := &list.Items[i]; !Released(job) && finished(job) == nil {
			return job.Name, nil
		}
	}
	return "", nil
}

// Task returns what a Job was started with. It is nil before Start has succeeded, and after Release.
func (r *Runner) Task(ctx context.Context, namespace, name string) (*protocol.Job, error) {
	job, err := r.job(ctx, namespace, name)
	if job == nil {
		return nil, err
	}
	secret := &corev1.Secret{}
	if err := r.Live.Get(ctx, client.ObjectKeyFromObject(job), secret); err != nil {
		return nil, ignoreNotFound("reading Secret", name, err)
	}
	text := secret.Data[path.Base(protocol.JobFile)]
	if len(text) == 0 || !metav1.IsControlledBy(secret, job) {
		return nil, nil
	}
	task := &protocol.Job{}
	if json.Unmarshal(text, task) != nil { // the error may quote a password
		return nil, fmt.Errorf("the Secret of Job %s is damaged; delete the Job", name)
	}
	return task, nil
}

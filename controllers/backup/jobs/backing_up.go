package jobs

import batchv1 "k8s.io/api/batch/v1"

// BackingUp reports whether a Job takes a base backup and has not finished.
func BackingUp(job *batchv1.Job) bool {
	return job.Labels[LabelTask] == taskBackup && !Released(job) && finished(job) == nil
}

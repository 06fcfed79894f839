package jobs

import batchv1 "k8s.io/api/batch/v1"

// annotationCopyPassword marks a Job whose program sends the replication password when it requests a copy.
const annotationCopyPassword = "mysql.cnmsql.co/job-copy-password"

// CopiesWithoutPassword reports whether a Job is an unfinished backup that an older operator created.
func CopiesWithoutPassword(job *batchv1.Job) bool {
	return BackingUp(job) && job.Annotations[annotationCopyPassword] == ""
}

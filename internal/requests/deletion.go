package requests

import "time"

// This file defines how the webhook that delays the deletion of a primary's Pod requests a switchover. It uses an
// annotation on the Pod, because the webhook may run in the standby operator, and an annotation changes no endpoint.
//
// The package is pure.

// DeletionAnnotation holds the time of the first request to delete a primary's Pod, in RFC 3339 format. It is set once per Pod.
const DeletionAnnotation = "mysql.cnmsql.co/deletion-requested"

// requestLasts is how long the annotation has an effect. The API server may still refuse the deletion.
const requestLasts = 15 * time.Second

// DeletionRequested reports whether a Pod with these annotations is about to be deleted.
func DeletionRequested(annotations map[string]string, now time.Time) bool {
	at, err := time.Parse(time.RFC3339, annotations[DeletionAnnotation])
	// The time is by another node's clock.
	return err == nil && now.Sub(at).Abs() < requestLasts
}

package sourcesecrets

import (
	"fmt"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/replicacluster/source"
)

// describe returns the condition, or nil if the spec names no connection. failed are the instances that did not take the access.
func describe(read reading, failed []string) *metav1.Condition {
	c := &metav1.Condition{Type: api.ConditionSourceSecretsReady, Status: metav1.ConditionFalse}
	switch {
	case len(read.problems) > 0:
		c.Reason = api.ReasonSourceSecretInvalid
		c.Message = (&source.Error{Problems: read.problems}).Error() + " Earlier credentials for this source, if any, stay in use."
	case read.access.Version == "":
		return nil
	case len(failed) > 0:
		// The error may differ with each attempt, and each new message would be a status write.
		c.Reason = api.ReasonApplyFailed
		c.Message = fmt.Sprintf("The source's credentials could not be sent to %s. The operator retries; if this persists, see its log.",
			strings.Join(failed, ", "))
	default:
		c.Status, c.Reason = metav1.ConditionTrue, api.ReasonReconciled
		c.Message = fmt.Sprintf("The Secrets of the source %s are valid, and every reachable instance has them.", read.access.Name)
	}
	return c
}

package validate

import (
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"

	api "cnmsql.co/operator/api/v1alpha1"
)

// failoverPolicy checks that the limits are valid, and that the preferred instances belong to this Cluster and are
// unique.
func failoverPolicy(c *api.Cluster) field.ErrorList {
	f := c.Spec.FailoverPolicy
	path := spec.Child("failoverPolicy")
	var errs field.ErrorList
	if n := f.MaxTransactionsBehind; n != nil && *n < 0 {
		errs = append(errs, field.Invalid(path.Child("maxTransactionsBehind"), *n, "use 0 or more, or remove it for no limit"))
	}
	for _, setting := range []struct {
		name string
		time *metav1.Duration
	}{{"minTimeBetweenFailovers", f.MinTimeBetweenFailovers}, {"primaryStabilityWindow", f.PrimaryStabilityWindow}} {
		if setting.time != nil && setting.time.Duration < 0 {
			errs = append(errs, field.Invalid(path.Child(setting.name), setting.time.Duration.String(), "use a duration such as 10m, or remove it"))
		}
	}
	for n, name := range f.PreferredPrimary {
		at := path.Child("preferredPrimary").Index(n)
		if _, ok := c.InstanceOrdinal(name); !ok {
			errs = append(errs, field.Invalid(at, name, fmt.Sprintf("is not an instance name of this Cluster: use a name such as %s", c.InstanceName(1))))
		} else if slices.Contains(f.PreferredPrimary[:n], name) {
			errs = append(errs, field.Duplicate(at, name))
		}
	}
	return errs
}

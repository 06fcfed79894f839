package v1alpha1

import (
	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/mycnf"
)

// missingDefaults returns a warning for each default of a new Cluster that this one lacks. Unlike other warnings, they are
// repeated at every change of the spec, because an older Cluster did not get them when it was created.
func missingDefaults(c *api.Cluster) []string {
	var all []string
	r, m := &c.Spec.Resources, &c.Spec.MySQL
	// The Pods of a Cluster without any resources request 100m.
	if len(r.Requests)+len(r.Limits) > 0 && !setsCPU(c) {
		all = append(all, "spec.resources.requests[cpu]: is not set, so a busy node can starve the server and cause a failover. "+
			"Set it, for example to 500m; that restarts the instances")
	}
	if m.Tuning == api.TuningV3 || m.Tuning == api.TuningNone {
		return all // The Cluster is not older, or the user has chosen.
	}
	// With less memory, tuning would keep about the same number.
	if r.Limits.Memory().Value() >= 2<<30 && !mycnf.Sets(m.Parameters, m.AdditionalConfigFiles, "max_connections") {
		all = append(all, "spec.mysql.tuning: max_connections is 151, whatever the memory. Set tuning to v3, or set that parameter; "+
			"either can restart the instances")
	}
	if image := c.Spec.ImageName; image == api.DefaultImageName || image == api.DefaultMariaDBImageName {
		all = append(all, "spec.imageName: has no registry, which CRI-O 1.34 and later may refuse. There, set docker.io/library/"+image+
			"; that restarts the instances")
	}
	return all
}

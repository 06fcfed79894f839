package v1alpha1

import (
	"maps"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/mycnf"
)

// defaultSecureTransport makes the servers require TLS when a Cluster gains a Service that leaves the Kubernetes cluster. It
// keeps the stored default until the user sets the option or removes those Services. before is nil for a new Cluster.
//
// An exposed Cluster without the option may be older than this default. The reconciler of the Services finds that out.
func defaultSecureTransport(c, before *api.Cluster) {
	m, stored := &c.Spec.MySQL, ""
	wasExposed := before != nil && before.Exposed()
	if wasExposed {
		stored = before.Spec.MySQL.Parameters[api.ParameterSecureTransport]
	}
	if value, has := m.Parameters[api.ParameterSecureTransport]; has && value != stored {
		return // The user wrote it.
	}
	parameters := map[string]string{}
	maps.Copy(parameters, m.Parameters)
	delete(parameters, api.ParameterSecureTransport)
	switch {
	case !c.Exposed() || mycnf.Sets(parameters, m.AdditionalConfigFiles, api.OptionSecureTransport):
	case stored != "":
		parameters[api.ParameterSecureTransport] = stored
	case !wasExposed || mycnf.Sets(before.Spec.MySQL.Parameters, before.Spec.MySQL.AdditionalConfigFiles, api.OptionSecureTransport):
		parameters[api.ParameterSecureTransport] = "ON"
	}
	m.Parameters = parameters
}

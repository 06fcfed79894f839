package manager

import (
	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/internal/control/kube"
	"cnmsql.co/operator/instance/internal/control/resolver"
)

// newResolver needs the certificates.
func (m *manager) newResolver() *resolver.Resolver {
	return resolver.New(resolver.Options{
		Peers: m.peerHosts, Lookup: resolver.Hedged(), Handshake: m.certificates.Handshake,
		HostsFile: m.HostsFile, Log: m.log.WithName("resolver"),
	})
}

func (m *manager) peerHosts() []string {
	cluster := m.watcher.Cluster()
	if cluster == nil {
		return nil
	}
	var hosts []string
	for _, instance := range kube.OtherInstances(cluster, m.Instance) {
		hosts = append(hosts, api.InstanceHost(m.Namespace, instance))
	}
	return hosts
}

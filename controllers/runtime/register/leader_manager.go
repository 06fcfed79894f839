package register

import (
	"fmt"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/leaderelection"
	"sigs.k8s.io/controller-runtime/pkg/manager"
)

// ElectLeader adds the election on a Lease to mgr, which must not run its own. It returns mgr with a Gate, and with a client
// that writes only as the leader. An empty namespace means the Pod's.
func ElectLeader(mgr manager.Manager, lease types.NamespacedName) (manager.Manager, error) {
	lock, err := leaderelection.NewResourceLock(rest.CopyConfig(mgr.GetConfig()), mgr, leaderelection.Options{
		LeaderElection: true, LeaderElectionNamespace: lease.Namespace, LeaderElectionID: lease.Name, RenewDeadline: renewDeadline,
	})
	if err != nil {
		return nil, fmt.Errorf("creating the lock for leader election: %w", err)
	}
	gate := NewGate()
	if err := mgr.Add(&election{name: lease.Name, lock: lock, gate: gate, log: mgr.GetLogger().WithName("leader")}); err != nil {
		return nil, fmt.Errorf("adding leader election: %w", err)
	}
	return &electedManager{Manager: mgr, gate: gate}, nil
}

// GateOf returns the Gate of a manager that ElectLeader returned. It returns nil for any other, which always leads.
func GateOf(mgr manager.Manager) *Gate {
	if m, ok := mgr.(*electedManager); ok {
		return m.gate
	}
	return nil
}

type electedManager struct {
	manager.Manager
	gate *Gate
}

// GetClient implements manager.Manager.
func (m *electedManager) GetClient() client.Client {
	return gatedClient{Client: m.Manager.GetClient(), gate: m.gate}
}

package register

import (
	"sigs.k8s.io/controller-runtime/pkg/manager"

	"cnmsql.co/operator/controllers/runtime/queue"
)

// Background returns mgr for the controllers that no failover needs. Their passes wait during a surge of failovers.
func Background(mgr manager.Manager, failovers *queue.SurgeTracker) manager.Manager {
	return backgroundManager{mgr, failovers}
}

type backgroundManager struct {
	manager.Manager
	failovers *queue.SurgeTracker
}

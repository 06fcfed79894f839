// Package fleet simulates everything below the API server for the fleet benchmark: the scheduler, kubelets, volumes,
// cert-manager and mysqld.
//
// Each Pod gets a manager that is assembled from the shipped role loop, lease holder, watcher, reporter and control API.
// It listens on a loopback address of its own, streams reports over mTLS, and renews a real Lease. Only the traffic
// between instances stays inside the process. It supports asynchronous and semi-sync MySQL.
package fleet

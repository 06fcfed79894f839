// Package inside holds the code that runs in the lab's own namespaces.
//
// The root is PID 1 of a PID namespace. It owns the bridge that serves as the network. It supervises etcd, the API
// server, the controller manager, the scheduler, and a kube-proxy through which it reaches Services. Each node is a
// child of the root, and PID 1 of namespaces nested in the root's. It supervises containerd, the kubelet and its
// kube-proxy. There is no link to the machine's own network: no packet can leave, and the only way in is the root's
// control socket. Killing the root kills everything at once.
//
// It may import the standard library, config, host, pipe, proc and state.
package inside

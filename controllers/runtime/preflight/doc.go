// Package preflight checks whether an instance's Pod and PVCs could be replaced, before they are deleted. It changes
// nothing: it uses dry runs and reads from the API server.
// It also keeps a Pod on the CPU architecture of the server that it clones.
//
// An object that the operator may not read is not an obstacle, because a namespaced operator sees neither nodes nor
// other Pods. Any other failed request is an error, and the caller must wait.
package preflight

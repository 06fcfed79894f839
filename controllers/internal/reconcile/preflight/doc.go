// Package preflight finds out whether an instance's Pod and PVCs could be replaced, before they are deleted. It changes
// nothing: it uses dry runs and reads from the API server.
//
// What the operator may not read counts as no obstacle, since an operator for some namespaces sees neither nodes nor
// other Pods. Any other failed request is an error, and the caller must wait.
package preflight

package server

import "net/http"

// Copies serves physical copies of the server's data.
type Copies interface {
	http.Handler
	// MayCopy reports whether the client with this common name may read all data.
	MayCopy(subject string) bool
}

// copy answers with user data, so it serves only the callers that MayCopy names, and not the operator.
func (c *Control) copy(w http.ResponseWriter, r *http.Request) {
	if name := subject(r); name == "" || !c.Copies.MayCopy(name) {
		problem(w, http.StatusForbidden, "only the instances in status.instanceNames of this Cluster and its backup Jobs may copy its data")
		return
	}
	c.Copies.ServeHTTP(w, r)
}

package control

import (
	"net/http"

	api "cnmsql.co/operator/api/v1alpha1"
)

// Copies serves physical copies of the server's data.
type Copies interface {
	http.Handler
	// MayCopy reports whether the client with this common name may read all data.
	MayCopy(subject string) bool
}

// CopyPasswords knows the replication password.
type CopyPasswords interface {
	// AllowsCopy reports whether a caller with the replication certificate and this password may read all data.
	AllowsCopy(password string) bool
}

// copy answers with user data, so it serves only the callers that MayCopy names, and not the operator.
func (c *Control) copy(w http.ResponseWriter, r *http.Request) {
	if name := subject(r); name == "" || !c.Copies.MayCopy(name) {
		problem(w, http.StatusForbidden, "only the instances in status.instanceNames of this Cluster and its backup Jobs may copy its data")
		return
	}
	// Alone, this certificate gives access to nothing else: mysqld asks for the password too.
	if _, password, _ := r.BasicAuth(); subject(r) == api.SubjectReplication && c.CopyPasswords != nil && !c.CopyPasswords.AllowsCopy(password) {
		problem(w, http.StatusForbidden, "a copy with the replication certificate needs the replication password; if it has just changed, take the backup again")
		return
	}
	c.Copies.ServeHTTP(w, r)
}

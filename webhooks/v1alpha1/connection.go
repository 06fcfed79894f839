package v1alpha1

import "net/http"

// oneRequestEach closes each connection after its first response.
//
// An API server that reuses a connection keeps sending to the same operator Pod, even after the Service has moved to
// another. It also does not retry a request that a stopping operator cuts off, so the user sees a failed webhook. A new
// connection per request follows the Service. It costs a TLS handshake, a few milliseconds per spec change.
func oneRequestEach(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Connection", "close")
		h.ServeHTTP(w, r)
	})
}

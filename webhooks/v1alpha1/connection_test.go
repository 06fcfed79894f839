package v1alpha1

import (
	"bytes"
	"net/http"
	"net/http/httptest"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/webhook"
)

// A stopping operator must not cut off a request, so the API server never has an open connection to reuse.
func TestConnectionClosesAfterItsResponse(t *testing.T) {
	hooks := webhook.NewServer(webhook.Options{})
	register(hooks, scheme(t), accessReviewer{Objects: twoClusters()})
	server := httptest.NewServer(hooks.WebhookMux())
	defer server.Close()
	for _, path := range []string{PathDefault, PathValidate} {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, server.URL+path, bytes.NewReader([]byte(`{}`)))
		if err != nil {
			t.Fatal(err)
		}
		request.Header.Set("Content-Type", "application/json")
		r, err := server.Client().Do(request)
		if err != nil {
			t.Fatal(err)
		}
		if err := r.Body.Close(); err != nil {
			t.Error(err)
		}
		if r.StatusCode != http.StatusOK || !r.Close {
			t.Errorf("%s: status %d, connection ends: %v", path, r.StatusCode, r.Close)
		}
	}
}

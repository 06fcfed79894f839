package control_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/control"
	"cnmsql.co/operator/internal/tablecompare"
)

type verifierFunc func(context.Context) (tablecompare.Result, error)

func (f verifierFunc) Verify(ctx context.Context, _ func(tablecompare.Progress)) (tablecompare.Result, error) {
	return f(ctx)
}

func requestComparison(t *testing.T, client string, v verifierFunc) *http.Response {
	t.Helper()
	handler := (&control.Control{Cluster: "c", Verifier: v}).Handler()
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.TLS = &tls.ConnectionState{VerifiedChains: [][]*x509.Certificate{{{Subject: pkix.Name{CommonName: client}}}}}
		handler.ServeHTTP(w, r)
	}))
	t.Cleanup(s.Close)
	request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, s.URL+tablecompare.Path, http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	response, err := s.Client().Do(request)
	if err != nil {
		t.Fatal(err)
	}
	return response
}

func TestComparisonEndsWithAResultOrAnError(t *testing.T) {
	for _, failure := range []error{nil, io.ErrClosedPipe} {
		response := requestComparison(t, api.SubjectControl, func(context.Context) (tablecompare.Result, error) { return tablecompare.Result{}, failure })
		var last tablecompare.Message
		for d := json.NewDecoder(response.Body); d.More(); {
			last = tablecompare.Message{}
			if err := d.Decode(&last); err != nil {
				t.Fatal(err)
			}
		}
		_ = response.Body.Close()
		if (last.Result != nil) != (failure == nil) || (last.Error != "") != (failure != nil) {
			t.Errorf("with error %v: %+v", failure, last)
		}
	}
}

func TestComparisonStopsWhenItsClientDisconnects(t *testing.T) {
	stopped := make(chan struct{})
	response := requestComparison(t, api.SubjectControl, func(ctx context.Context) (tablecompare.Result, error) {
		<-ctx.Done()
		close(stopped)
		return tablecompare.Result{}, ctx.Err()
	})
	_ = response.Body.Close()
	<-stopped
}

func TestComparisonIsRefusedToAnInstance(t *testing.T) {
	response := requestComparison(t, "c-2", nil)
	defer response.Body.Close()
	if response.StatusCode != http.StatusForbidden {
		t.Error(response.Status)
	}
}

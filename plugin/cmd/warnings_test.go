package cmd

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"
)

func TestAWarningOfTheAPIServerIsPrintedOnce(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Warning", `299 - "spec.instances: use 3"`)
		http.NotFound(w, r)
	}))
	t.Cleanup(server.Close)
	var stderr strings.Builder
	root, g := New(Options{Out: io.Discard, Err: &stderr, Now: time.Now}), NewWithT(t)
	root.SetArgs([]string{"maintenance", "set", "demo", "--kubeconfig", os.DevNull, "--server", server.URL})
	g.Expect(root.ExecuteContext(t.Context())).NotTo(Succeed())
	g.Expect(stderr.String()).To(Equal("Warning: spec.instances: use 3\n"))
}

package proxy

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"cnmsql.co/operator/internal/protocol/pki/pkitest"
	"cnmsql.co/operator/internal/testing/savedtest"
)

func TestMountedFilesAreReadHoweverTheyWereSaved(t *testing.T) {
	id := pkitest.New(t, "ca").Issue(t, pkitest.Leaf{CommonName: "app"})
	for form := range savedtest.Forms("") {
		dir := t.TempDir()
		for name, text := range map[string]string{
			"ca.crt": string(id.CA), "tls.crt": string(id.Certificate), "tls.key": string(id.Key), "username": "app", "password": "pw ",
		} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(savedtest.Forms(text)[form]), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		a, err := NewAuthenticator(LoginOptions{CAFile: filepath.Join(dir, "ca.crt"), ClientCertDir: dir, ListenCertDir: dir, Secrets: []LoginSecret{{Dir: dir}}})
		if err != nil {
			t.Errorf("%s: %v", form, err)
		}
		if got, want := a.Passwords("app"), slices.Compact([]string{"pw ", savedtest.Forms("pw ")[form]}); !slices.Equal(got, want) {
			t.Errorf("%s: tries the passwords %q, want %q", form, got, want)
		}
	}
}

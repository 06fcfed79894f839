package store

import (
	"strings"
	"testing"

	"cnmsql.co/operator/internal/protocol"
)

func FuzzAnEndpointHasNoCredentials(f *testing.F) {
	f.Add("minio.example.com:443/prefix/")
	f.Fuzz(func(t *testing.T, text string) {
		if u, err := parseEndpoint(text); err == nil && (u.User != nil || u.RawQuery != "" || u.Scheme != "http" && u.Scheme != "https") {
			t.Fatalf("got %#v", u)
		}
	})
}

func FuzzAnErrorNeverQuotesACredential(f *testing.F) {
	f.Add("sv=1&sig=", "%zz")
	f.Fuzz(func(t *testing.T, before, after string) {
		const secret = "c2VjcmV0c2VjcmV0"
		text := before + secret + after
		_, key := NewCodec(text)
		_, google := parseServiceAccountKey(text)
		_, token := parseAzureCredentials(protocol.Azure{SASToken: text})
		_, storage := parseAzureCredentials(protocol.Azure{StorageKey: text})
		for _, err := range []error{key, google, token, storage} {
			if err != nil && strings.Contains(err.Error(), secret) {
				t.Fatal(err)
			}
		}
	})
}

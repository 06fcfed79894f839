package store

import (
	"cmp"
	"context"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"net/http"
	"net/url"
	"time"

	"cloud.google.com/go/compute/metadata"
	"golang.org/x/oauth2"
	"golang.org/x/oauth2/jwt"

	"cnmsql.co/operator/internal/protocol"
)

const gcsScope = "https://www.googleapis.com/auth/devstorage.read_write"

func googleTokens(c protocol.GCS) (tokenSource, error) {
	switch {
	case c.WorkloadIdentity == (c.ServiceAccountKey != ""):
		return tokenSource{}, misconfigured("credentials: set either serviceAccountKey or workloadIdentity")
	case c.WorkloadIdentity:
		return tokenSource{
			field: "workloadIdentity", fetch: metadataToken,
			denied:      "check that the Google service account in the annotation iam.gke.io/gcp-service-account trusts the Pod's ServiceAccount",
			unreachable: "check that the node pool has Workload Identity, and that network policies allow the metadata server",
		}, nil
	}
	config, err := parseServiceAccountKey(c.ServiceAccountKey)
	return tokenSource{
		field:       "serviceAccountKey",
		denied:      "check that the key and its service account are enabled, and the node's clock",
		unreachable: "check that the Pod can reach the key's token_uri",
		fetch: func(ctx context.Context, client *http.Client) (string, time.Time, error) {
			t, err := config.TokenSource(context.WithValue(ctx, oauth2.HTTPClient, client)).Token()
			if err != nil {
				return "", time.Time{}, err
			}
			return t.AccessToken, t.Expiry, nil
		},
	}, err
}

// parseServiceAccountKey reads only the fields of a key. Google's other credential files can name a program to run or
// a file to send, so no library gets the JSON. Errors do not quote it.
func parseServiceAccountKey(text string) (*jwt.Config, error) {
	const field, remedy = "credentials.serviceAccountKey: ", "; use the file from gcloud iam service-accounts keys create"
	var key struct {
		Type     string `json:"type"`
		Email    string `json:"client_email"`
		ID       string `json:"private_key_id"`
		PEM      string `json:"private_key"`
		TokenURI string `json:"token_uri"`
	}
	switch {
	case json.Unmarshal([]byte(text), &key) != nil:
		return nil, misconfigured(field + "is not a JSON key file" + remedy)
	case key.Type != "service_account":
		return nil, misconfigured(field + `its type is not "service_account"` + remedy + ", or set workloadIdentity")
	case key.Email == "" || !isRSAKey(key.PEM):
		return nil, misconfigured(field + "its client_email or private_key is missing or damaged" + remedy)
	}
	tokenURL := cmp.Or(key.TokenURI, "https://oauth2.googleapis.com/token")
	if u, err := url.Parse(tokenURL); err != nil || u.Scheme != "https" || u.Hostname() == "" {
		return nil, misconfigured(field + "its token_uri is not an https URL" + remedy)
	}
	return &jwt.Config{Email: key.Email, PrivateKeyID: key.ID, PrivateKey: []byte(key.PEM), TokenURL: tokenURL, Scopes: []string{gcsScope}}, nil
}

func isRSAKey(text string) bool {
	block, _ := pem.Decode([]byte(text))
	if block == nil {
		return false
	}
	if key, err := x509.ParsePKCS8PrivateKey(block.Bytes); err == nil {
		_, ok := key.(*rsa.PrivateKey)
		return ok
	}
	_, err := x509.ParsePKCS1PrivateKey(block.Bytes)
	return err == nil
}

// metadataToken asks GKE's metadata server, or the one in GCE_METADATA_HOST.
func metadataToken(ctx context.Context, client *http.Client) (string, time.Time, error) {
	text, err := metadata.NewClient(client).GetWithContext(ctx, "instance/service-accounts/default/token?scopes="+url.QueryEscape(gcsScope))
	var t oauth2.Token
	if err == nil {
		err = json.Unmarshal([]byte(text), &t)
	}
	return t.AccessToken, time.Now().Add(time.Duration(t.ExpiresIn) * time.Second), err
}

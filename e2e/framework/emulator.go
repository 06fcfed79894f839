package framework

import (
	"context"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol/pki"
	"cnmsql.co/operator/internal/testing/tokentest"
)

// emulators have the name for e2e/cloud/image.sh, the port and the arguments in YAML.
var emulators = map[api.StoreProvider]struct{ name, port, arguments string }{
	api.ProviderGCS: {"fake-gcs-server", "4443", `[-scheme, http, -port, "4443", -backend, memory, -data, /buckets, -log-level, error]`},
	api.ProviderAzure: {"azurite", "10000", `[/node_modules/azurite/dist/src/blob/main.js, --disableTelemetry, --silent, --skipApiVersionCheck, ` +
		`--disableProductStyleUrl, --oauth, basic, --blobHost, 0.0.0.0, --cert, /secret/tls.crt, --key, /secret/tls.key, --location, /data]`},
}

// Emulator is Azurite or fake-gcs-server with the bucket "backups" and a token service, as a Pod in one namespace.
type Emulator struct {
	e         *Environment
	provider  api.StoreProvider
	namespace string
}

// EmulatorHost is the name that the certificate of a namespace's emulator needs.
func EmulatorHost(namespace string) string { return "emulator." + namespace + ".svc" }

// StartEmulator runs a provider's emulator until the namespace is deleted, and waits until it answers.
func (e *Environment) StartEmulator(ctx context.Context, provider api.StoreProvider, namespace string, certificate pki.Identity) (*Emulator, error) {
	m, kind := &Emulator{e: e, provider: provider, namespace: namespace}, emulators[provider]
	work, err := os.MkdirTemp("", "cnmsql-emulator")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(work) }()
	archive := filepath.Join(work, "image.tar")
	if _, err := run(ctx, nil, m.file("image.sh"), kind.name, archive); err != nil {
		return nil, err
	}
	if err := e.LoadImage(ctx, archive); err != nil {
		return nil, err
	}
	if err := m.createSecret(ctx, certificate); err != nil {
		return nil, fmt.Errorf("creating the emulator's Secret: %w", err)
	}
	if err := m.apply(ctx, "emulator.yaml", "EMULATOR", kind.name, "ARGUMENTS", kind.arguments, "PORT", kind.port); err != nil {
		return nil, err
	}
	if _, err := e.Kubectl(ctx, "-n", namespace, "wait", "pod/emulator", "--for=condition=Ready", "--timeout="+s3Within.String()); err != nil {
		return nil, err
	}
	if provider == api.ProviderAzure {
		err = m.createContainer(ctx, certificate.CA)
	}
	return m, err
}

func (m *Emulator) file(name string) string {
	return filepath.Join(m.e.Lab.root(), "e2e", "cloud", name)
}

func (m *Emulator) tokenURL() string { return "https://" + EmulatorHost(m.namespace) + ":8443" }

func (m *Emulator) createSecret(ctx context.Context, certificate pki.Identity) error {
	google, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		return err
	}
	azure := base64.StdEncoding.EncodeToString([]byte(rand.Text()))
	return m.e.Client.Create(ctx, &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Namespace: m.namespace, Name: "emulator"},
		Data: map[string][]byte{
			KeyCA: certificate.CA, "tls.crt": certificate.Certificate, "tls.key": certificate.Key,
			"google.der": x509.MarshalPKCS1PublicKey(&google.PublicKey), "google.json": []byte(tokentest.KeyFile(google, m.tokenURL())),
			"accounts": []byte("account:" + azure), "storageKey": []byte(azure),
		},
	})
}

// apply applies a file of e2e/cloud with pairs of old and new text.
func (m *Emulator) apply(ctx context.Context, name string, replacements ...string) error {
	text, err := os.ReadFile(m.file(name))
	if err != nil {
		return err
	}
	work, err := os.MkdirTemp("", "cnmsql-emulator")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(work) }()
	manifest := filepath.Join(work, name)
	if err := os.WriteFile(manifest, []byte(strings.NewReplacer(replacements...).Replace(string(text))), 0o600); err != nil {
		return err
	}
	_, err = m.e.Kubectl(ctx, "-n", m.namespace, "apply", "-f", manifest)
	return err
}

func (m *Emulator) createContainer(ctx context.Context, ca []byte) error {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca)
	transport := &http.Transport{DialContext: m.e.Dial, DisableKeepAlives: true, TLSClientConfig: &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}}
	return Await(ctx, "Azurite to create the container", s3Within, func(ctx context.Context) (bool, string, error) {
		req, err := http.NewRequestWithContext(ctx, http.MethodPut, m.Store().ObjectStore.Endpoint+"/backups?restype=container", nil)
		if err != nil {
			return false, "", err
		}
		req.Header.Set("Authorization", "Bearer "+tokentest.JWT("https://storage.azure.com"))
		resp, err := transport.RoundTrip(req)
		if err != nil {
			return false, "", err
		}
		return resp.StatusCode == http.StatusCreated || resp.StatusCode == http.StatusConflict, resp.Status, resp.Body.Close()
	})
}

// Store is the bucket with verified TLS and a key.
func (m *Emulator) Store() api.Store {
	key := func(name string) *api.SecretKeySelector { return &api.SecretKeySelector{Name: "emulator", Key: name} }
	o := &api.ObjectStore{Provider: m.provider, Bucket: "backups", TLS: &api.ObjectStoreTLS{CABundleSecret: key(KeyCA)}}
	if m.provider == api.ProviderAzure {
		o.StorageAccount, o.Endpoint, o.Credentials.StorageKey = "account", "https://"+EmulatorHost(m.namespace)+":10000/account", key("storageKey")
	} else {
		o.Endpoint, o.Credentials.ServiceAccountKey = m.tokenURL(), key("google.json")
	}
	return api.Store{ObjectStore: o}
}

// UseIdentity makes a Cluster's backup store use workload identity from the emulator's token service. It leaves the key
// in place and returns false if this Kubernetes cannot imitate Azure's webhook. Call RemoveIdentity afterwards.
func (m *Emulator) UseIdentity(ctx context.Context, c *api.Cluster) (bool, error) {
	if m.provider == api.ProviderGCS {
		c.Spec.Env = append(c.Spec.Env, corev1.EnvVar{Name: "GCE_METADATA_HOST", Value: EmulatorHost(m.namespace) + ":8080"})
	} else {
		served, err := m.e.Kubectl(ctx, "get", "--raw", "/apis/admissionregistration.k8s.io/v1")
		if err != nil || !strings.Contains(served, "mutatingadmissionpolicies") {
			return false, err
		}
		if err := m.imitateAzureWebhook(ctx); err != nil {
			return false, err
		}
		c.Spec.ServiceAccountTemplate = &api.ServiceAccountTemplate{}
		c.Spec.ServiceAccountTemplate.Metadata.Annotations = map[string]string{"azure.workload.identity/client-id": tokentest.ClientID}
	}
	c.Spec.Backup.ObjectStore.Credentials = api.ObjectStoreCredentials{WorkloadIdentity: true}
	return true, nil
}

func (m *Emulator) imitateAzureWebhook(ctx context.Context) error {
	err := m.apply(ctx, "azure_webhook.yaml", "$NAMESPACE", m.namespace, "$CLIENT", tokentest.ClientID, "$TENANT", tokentest.Tenant,
		"$AUTHORITY", m.tokenURL(), "$AUDIENCE", tokentest.Audience)
	if err != nil {
		return err
	}
	return Await(ctx, "the imitation of Azure's webhook to take effect", s3Within, func(ctx context.Context) (bool, string, error) {
		pod := &corev1.Pod{}
		if err := m.e.Client.Get(ctx, client.ObjectKey{Namespace: m.namespace, Name: "emulator"}, pod); err != nil {
			return false, "", err
		}
		pod.ObjectMeta = metav1.ObjectMeta{Namespace: m.namespace, Name: "probe", Labels: map[string]string{"azure.workload.identity/use": "true"}}
		volumes := len(pod.Spec.Volumes)
		err := m.e.Client.Create(ctx, pod, client.DryRunAll)
		return err == nil && len(pod.Spec.Volumes) > volumes, "no projected token", err
	})
}

// RemoveIdentity deletes what UseIdentity has created outside the namespace.
func (m *Emulator) RemoveIdentity(ctx context.Context) error {
	if m.provider != api.ProviderAzure {
		return nil
	}
	_, err := m.e.Kubectl(ctx, "delete", "mutatingadmissionpolicybinding,mutatingadmissionpolicy", "lab-azure-identity", "--ignore-not-found")
	return err
}

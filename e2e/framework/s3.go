package framework

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// The lab's S3 server; see e2e/s3/server.yaml.
const (
	labS3Namespace = "lab-s3"
	s3Image        = "lab.local/s3:1"
	s3Within       = 3 * time.Minute
)

// s3Arguments are the command lines of the servers that e2e/s3/server.sh installs, in YAML.
var s3Arguments = map[string]string{
	"minio":     `[server, --quiet, --address, ":9000", --certs-dir, /tls, /data]`,
	"versitygw": `[--quiet, --port, ":9000", --cert, /tls/public.crt, --key, /tls/private.key, posix, --sidecar, /meta, /data]`,
}

// S3 is an S3 server that runs as a Pod in the lab, with TLS and credentials.
type S3 struct {
	e      *Environment
	client *minio.Client
	// access has the keys KeyAccessKeyID, KeySecretAccessKey and KeyCA.
	access map[string][]byte
}

// S3 installs the server unless the lab has it, and waits until it answers.
func (e *Environment) S3(ctx context.Context) (*S3, error) {
	err := e.Client.Get(ctx, client.ObjectKey{Namespace: e.s3Namespace(), Name: "s3"}, &appsv1.Deployment{})
	if apierrors.IsNotFound(err) {
		err = e.installS3(ctx)
	}
	if err != nil {
		return nil, fmt.Errorf("installing the S3 server: %w", err)
	}
	s := &S3{e: e}
	if s.access, err = e.secret(ctx, e.s3Namespace(), "credentials"); err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	err = Await(ctx, "the S3 server's certificate", s3Within, func(ctx context.Context) (bool, string, error) {
		issued, err := e.secret(ctx, e.s3Namespace(), "server")
		s.access[KeyCA] = issued["ca.crt"]
		return roots.AppendCertsFromPEM(issued["ca.crt"]), "no CA", err
	})
	if err != nil {
		return nil, err
	}
	s.client, err = minio.New(e.s3Address(), &minio.Options{
		Creds:  credentials.NewStaticV4(string(s.access[KeyAccessKeyID]), string(s.access[KeySecretAccessKey]), ""),
		Secure: true, Region: "us-east-1", BucketLookup: minio.BucketLookupPath,
		Transport: &http.Transport{
			DialContext: e.Dial, DisableKeepAlives: true, TLSClientConfig: &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12},
		},
	})
	if err != nil {
		return nil, fmt.Errorf("configuring the S3 client: %w", err)
	}
	return s, s.Start(ctx)
}

func (e *Environment) installS3(ctx context.Context) error {
	source := filepath.Join(e.Lab.root(), "e2e", "s3")
	var out strings.Builder
	if err := stream(ctx, nil, &out, os.Stderr, filepath.Join(source, "server.sh")); err != nil {
		return err
	}
	program := strings.TrimSpace(out.String())
	work, err := os.MkdirTemp("", "cnmsql-s3")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(work) }()
	archive, manifest := filepath.Join(work, "image.tar"), filepath.Join(work, "server.yaml")
	if _, err := run(ctx, nil, e.Lab.Script, "image", archive, s3Image, "/server", "/server="+program); err != nil {
		return err
	}
	if err := e.LoadImage(ctx, archive); err != nil {
		return err
	}
	for _, object := range []client.Object{
		&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: e.s3Namespace()}},
		&corev1.Secret{
			ObjectMeta: metav1.ObjectMeta{Namespace: e.s3Namespace(), Name: "credentials"},
			StringData: map[string]string{KeyAccessKeyID: rand.Text()[:20], KeySecretAccessKey: rand.Text()},
		},
	} {
		if err := e.Client.Create(ctx, object); client.IgnoreAlreadyExists(err) != nil {
			return err
		}
	}
	text, err := os.ReadFile(filepath.Join(source, "server.yaml"))
	if err != nil {
		return err
	}
	filled := strings.NewReplacer("ARGUMENTS", s3Arguments[filepath.Base(program)], "NAMESPACE", e.s3Namespace()).Replace(string(text))
	if err := os.WriteFile(manifest, []byte(filled), 0o600); err != nil {
		return err
	}
	_, err = e.Kubectl(ctx, "-n", e.s3Namespace(), "apply", "-f", manifest)
	return err
}

// Start runs the server, also after Stop, and waits until it answers.
func (s *S3) Start(ctx context.Context) error {
	if _, err := s.e.Kubectl(ctx, "-n", s.e.s3Namespace(), "scale", "deployment/s3", "--replicas=1"); err != nil {
		return err
	}
	return Await(ctx, "the S3 server to answer", s3Within, func(ctx context.Context) (bool, string, error) {
		attempt, cancel := context.WithTimeout(ctx, 5*time.Second)
		defer cancel()
		_, err := s.client.ListBuckets(attempt)
		return err == nil, "", err
	})
}

// Stop takes the server down for all of its users. Its data stays.
func (s *S3) Stop(ctx context.Context) error {
	if _, err := s.e.Kubectl(ctx, "-n", s.e.s3Namespace(), "scale", "deployment/s3", "--replicas=0"); err != nil {
		return err
	}
	return Await(ctx, "the S3 server to stop", s3Within, func(ctx context.Context) (bool, string, error) {
		pods := &corev1.PodList{}
		err := s.e.Client.List(ctx, pods, client.InNamespace(s.e.s3Namespace()))
		return len(pods.Items) == 0, fmt.Sprintf("%d Pods", len(pods.Items)), err
	})
}

package framework

import (
	"bytes"
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"maps"
	"strings"

	"filippo.io/age"
	"github.com/minio/minio-go/v7"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

// The keys of the Secret that Bucket.Grant creates.
const (
	KeyAccessKeyID     = "accessKeyId"
	KeySecretAccessKey = "secretAccessKey"
	KeyCA              = "ca.crt"
	KeyEncryption      = "encryptionKey"
)

// Bucket is a bucket of the lab's S3 server, with an encryption key of its own.
type Bucket struct {
	Name string

	s3            *S3
	encryptionKey string
}

// NewEncryptionKey returns a new age identity.
func NewEncryptionKey() (string, error) {
	identity, err := age.GenerateX25519Identity()
	if err != nil {
		return "", fmt.Errorf("generating an encryption key: %w", err)
	}
	return identity.String(), nil
}

// NewBucket creates an empty bucket whose name starts with prefix.
func (s *S3) NewBucket(ctx context.Context, prefix string) (*Bucket, error) {
	key, err := NewEncryptionKey()
	if err != nil {
		return nil, err
	}
	b := &Bucket{Name: prefix + "-" + strings.ToLower(rand.Text()[:6]), s3: s, encryptionKey: key}
	if err := s.client.MakeBucket(ctx, b.Name, minio.MakeBucketOptions{}); err != nil {
		return nil, fmt.Errorf("creating bucket %s: %w", b.Name, err)
	}
	return b, nil
}

// Grant creates the Secret that Store refers to in a namespace. It has the bucket's name.
func (b *Bucket) Grant(ctx context.Context, namespace string) error {
	data := maps.Clone(b.s3.access)
	data[KeyEncryption] = []byte(b.encryptionKey)
	secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: b.Name}, Data: data}
	if err := b.s3.e.Client.Create(ctx, secret); err != nil {
		return fmt.Errorf("creating the Secret of bucket %s: %w", b.Name, err)
	}
	return nil
}

// Store is the bucket as a Cluster's spec names it: verified TLS, an access key and client-side encryption.
func (b *Bucket) Store() api.Store {
	key := func(name string) *api.SecretKeySelector { return &api.SecretKeySelector{Name: b.Name, Key: name} }
	return api.Store{ObjectStore: &api.ObjectStore{
		Bucket: b.Name, Endpoint: "https://" + b.s3.e.s3Address(),
		Credentials:   api.ObjectStoreCredentials{AccessKeyID: key(KeyAccessKeyID), SecretAccessKey: key(KeySecretAccessKey)},
		TLS:           &api.ObjectStoreTLS{CABundleSecret: key(KeyCA)},
		EncryptionKey: key(KeyEncryption),
	}}
}

// Objects returns the ETag of every object under a prefix, by key.
func (b *Bucket) Objects(ctx context.Context, prefix string) (map[string]string, error) {
	objects := map[string]string{}
	for o := range b.s3.client.ListObjects(ctx, b.Name, minio.ListObjectsOptions{Prefix: prefix, Recursive: true}) {
		if o.Err != nil {
			return nil, fmt.Errorf("listing bucket %s: %w", b.Name, o.Err)
		}
		objects[o.Key] = o.ETag
	}
	return objects, nil
}

// Remove deletes every object under a prefix.
func (b *Bucket) Remove(ctx context.Context, prefix string) error {
	objects, err := b.Objects(ctx, prefix)
	for key := range objects {
		if err := b.s3.client.RemoveObject(ctx, b.Name, key, minio.RemoveObjectOptions{}); err != nil {
			return fmt.Errorf("deleting %s: %w", key, err)
		}
	}
	return err
}

// Get reads an object.
func (b *Bucket) Get(ctx context.Context, key string) ([]byte, error) {
	object, err := b.s3.client.GetObject(ctx, b.Name, key, minio.GetObjectOptions{})
	if err != nil {
		return nil, fmt.Errorf("reading object %s: %w", key, err)
	}
	defer func() { _ = object.Close() }()
	data, err := io.ReadAll(object)
	if err != nil {
		return nil, fmt.Errorf("reading object %s: %w", key, err)
	}
	return data, nil
}

// Put creates or replaces an object.
func (b *Bucket) Put(ctx context.Context, key string, data []byte) error {
	if _, err := b.s3.client.PutObject(ctx, b.Name, key, bytes.NewReader(data), int64(len(data)), minio.PutObjectOptions{}); err != nil {
		return fmt.Errorf("writing object %s: %w", key, err)
	}
	return nil
}

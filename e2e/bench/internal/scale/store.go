package scale

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// store is a bucket of the lab's S3 server. spec and client reach it through link, whose address is not in the server's
// certificate.
type store struct {
	bucket *framework.Bucket
	link   *link
	spec   api.Store
	client *minio.Client
	stop   func() error
}

func openStore(ctx context.Context, e *framework.Environment, network framework.Network, latency time.Duration) (*store, error) {
	server, err := e.S3(ctx)
	if err != nil {
		return nil, err
	}
	bucket, err := server.NewBucket(ctx, namespace)
	if err != nil {
		return nil, err
	}
	service, access := &corev1.Service{}, &corev1.Secret{}
	err = errors.Join(bucket.Grant(ctx, namespace), e.Client.Get(ctx, key(bucket.Name), access),
		e.Client.Get(ctx, client.ObjectKey{Namespace: "lab-s3", Name: "s3"}, service))
	if err != nil {
		return nil, err
	}
	listener, err := network.Listen(ctx)
	if err != nil {
		return nil, err
	}
	s := &store{bucket: bucket, spec: bucket.Store(), link: &link{dial: func(ctx context.Context) (net.Conn, error) {
		return network.Dial(ctx, "tcp", service.Spec.ClusterIP+":9000")
	}}}
	s.link.latency.Store(int64(latency))
	s.stop = background(ctx, func(ctx context.Context) error { s.link.serve(ctx, listener); return nil })
	s.spec.ObjectStore.Endpoint, s.spec.ObjectStore.TLS = "https://"+listener.Addr().String(), &api.ObjectStoreTLS{InsecureSkipVerify: true}
	s.client, err = minio.New(listener.Addr().String(), &minio.Options{
		Creds:  credentials.NewStaticV4(string(access.Data[framework.KeyAccessKeyID]), string(access.Data[framework.KeySecretAccessKey]), ""),
		Secure: true, Region: "us-east-1", BucketLookup: minio.BucketLookupPath,
		Transport: &http.Transport{DialContext: network.Dial, MaxIdleConnsPerHost: streams, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}},
	})
	return s, err
}

func (s *store) close(ctx context.Context) error {
	err := s.client.RemoveBucketWithOptions(ctx, s.bucket.Name, minio.RemoveBucketOptions{ForceDelete: true})
	if err != nil { // only MinIO deletes a bucket with its objects
		err = s.bucket.Remove(ctx, "")
	}
	return errors.Join(err, s.stop())
}

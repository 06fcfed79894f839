package labtest

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"sync"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"cnmsql.co/operator/e2e/framework"
)

// Pod reads an instance's Pod.
func Pod(t *testing.T, e *framework.Environment, key client.ObjectKey, name string) *corev1.Pod {
	t.Helper()
	p := &corev1.Pod{}
	Must(t, e.Client.Get(t.Context(), Named(key, name), p))
	return p
}

// PodUIDs returns the UIDs of all instances' Pods.
func PodUIDs(t *testing.T, e *framework.Environment, key client.ObjectKey) map[string]types.UID {
	t.Helper()
	out := map[string]types.UID{}
	for _, name := range Status(t, e, key).Status.InstanceNames {
		out[name] = Pod(t, e, key, name).UID
	}
	return out
}

// RecreatedPods returns the instances whose Pods were recreated.
func RecreatedPods(t *testing.T, e *framework.Environment, key client.ObjectKey, before map[string]types.UID) []string {
	t.Helper()
	pods, err := e.Pods(t.Context(), key)
	Must(t, err)
	var out []string
	for i := range pods {
		if pods[i].UID != before[pods[i].Name] {
			out = append(out, pods[i].Name)
		}
	}
	return out
}

// Endpoints returns the Pods that a Service routes to.
func Endpoints(t *testing.T, e *framework.Environment, service client.ObjectKey) []string {
	t.Helper()
	names, err := e.Endpoints(t.Context(), service)
	Must(t, err)
	return names
}

// StorageClaim reads a PVC.
func StorageClaim(t *testing.T, e *framework.Environment, key client.ObjectKey, name string) *corev1.PersistentVolumeClaim {
	t.Helper()
	claim := &corev1.PersistentVolumeClaim{}
	Must(t, e.Client.Get(t.Context(), Named(key, name), claim))
	return claim
}

// SecretOf creates a Secret that is deleted when the test ends.
func SecretOf(t *testing.T, e *framework.Environment, key client.ObjectKey, data map[string][]byte) {
	t.Helper()
	s := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: key.Namespace, Name: key.Name}, Data: data}
	Must(t, e.Client.Create(t.Context(), s))
	t.Cleanup(func() {
		if err := client.IgnoreNotFound(e.Client.Delete(context.Background(), s)); err != nil {
			t.Error(err)
		}
	})
}

// ReadSecret reads a Secret.
func ReadSecret(t *testing.T, e *framework.Environment, key client.ObjectKey) *corev1.Secret {
	t.Helper()
	s := &corev1.Secret{}
	Must(t, e.Client.Get(t.Context(), key, s))
	return s
}

// SecretValue returns one value of a Secret.
func SecretValue(t *testing.T, e *framework.Environment, secret client.ObjectKey, key string) string {
	t.Helper()
	return string(ReadSecret(t, e, secret).Data[key])
}

// Ask returns an instance's HTTP response.
func Ask(t *testing.T, e *framework.Environment, key client.ObjectKey, name string, port int, path string) string {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, fmt.Sprintf("http://%s:%d%s", Pod(t, e, key, name).Status.PodIP, port, path), http.NoBody)
	Must(t, err)
	response, err := (&http.Client{Transport: &http.Transport{DialContext: e.Dial, DisableKeepAlives: true}}).Do(request)
	Must(t, err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	Must(t, err)
	return string(body)
}

// SetUpS3 starts the lab's S3 server, once.
var SetUpS3 = sync.OnceValues(func() (*framework.S3, error) {
	e, err := setUp()
	if err != nil {
		return nil, err
	}
	return e.S3(context.Background())
})

// NewBucket is an empty bucket with its Secret in a namespace.
func NewBucket(t *testing.T, namespace, prefix string) *framework.Bucket {
	t.Helper()
	s3, err := SetUpS3()
	Must(t, err)
	bucket, err := s3.NewBucket(t.Context(), prefix)
	Must(t, err)
	Must(t, bucket.Grant(t.Context(), namespace))
	return bucket
}

package kube

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/rest"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/role/lease"
)

// API is what an instance needs from the API server. Reads are never cached. Updates are conditional on the
// resourceVersion of their argument.
type API interface {
	Cluster(ctx context.Context) (*api.Cluster, error)
	// WritePromotion writes only the status fields of c that describe the current primary.
	WritePromotion(ctx context.Context, c *api.Cluster) (*api.Cluster, error)
	// WatchCluster starts with an Added event for the current Cluster, if it exists.
	WatchCluster(ctx context.Context) (watch.Interface, error)
	LeaseAPI
	WatchLease(ctx context.Context) (watch.Interface, error)
	// PodStopping reports whether the Pod with this UID is being deleted or is gone.
	PodStopping(ctx context.Context, name, uid string) (bool, error)
}

// LeaseAPI reads and updates the primary Lease.
type LeaseAPI interface {
	Lease(ctx context.Context) (*coordinationv1.Lease, error)
	UpdateLease(ctx context.Context, l *coordinationv1.Lease) (*coordinationv1.Lease, error)
}

// CallTimeout bounds every request to the API server.
var CallTimeout = lease.DefaultTimes().Call

// watchTimeout is when the API server closes a watch. The next watch starts with the current object.
const watchTimeout = 5 * time.Minute

// Client implements API over HTTP for one Cluster and its Lease.
type Client struct {
	namespace, cluster, lease string
	clusters, leases          rest.Interface
	parameters                runtime.ParameterCodec
}

// NewClient returns a Client. It uses HTTP/1.1 on purpose: a request that times out closes its connection, whereas
// HTTP/2 would send the next renewal over the same dead connection.
func NewClient(config *rest.Config, namespace, cluster string) (*Client, error) {
	scheme := runtime.NewScheme()
	metav1.AddToGroupVersion(scheme, metav1.SchemeGroupVersion)
	for _, add := range []func(*runtime.Scheme) error{api.AddToScheme, coordinationv1.AddToScheme} {
		if err := add(scheme); err != nil {
			return nil, fmt.Errorf("registering kinds: %w", err)
		}
	}
	config = rest.CopyConfig(config)
	config.APIPath = "/apis"
	config.NegotiatedSerializer = serializer.NewCodecFactory(scheme).WithoutConversion()
	config.ContentType = runtime.ContentTypeJSON
	config.NextProtos = []string{"http/1.1"}
	config.QPS = -1
	// Proxy variables that the user sets for mysqld do not apply here.
	config.Proxy = func(*http.Request) (*url.URL, error) { return nil, nil }
	if config.Dial == nil {
		config.Dial = (&net.Dialer{
			Timeout:         CallTimeout,
			KeepAliveConfig: net.KeepAliveConfig{Enable: true, Idle: 5 * time.Second, Interval: 5 * time.Second, Count: 3},
		}).DialContext
	}
	k := &Client{
		namespace: namespace, cluster: cluster, lease: api.LeaseName(cluster),
		parameters: runtime.NewParameterCodec(scheme),
	}
	httpClient, err := rest.HTTPClientFor(config)
	if err != nil {
		return nil, fmt.Errorf("creating the HTTP client for the API server: %w", err)
	}
	config.GroupVersion = &api.GroupVersion
	if k.clusters, err = rest.RESTClientForConfigAndClient(config, httpClient); err != nil {
		return nil, fmt.Errorf("creating the Cluster client: %w", err)
	}
	config = rest.CopyConfig(config)
	config.GroupVersion = &coordinationv1.SchemeGroupVersion
	if k.leases, err = rest.RESTClientForConfigAndClient(config, httpClient); err != nil {
		return nil, fmt.Errorf("creating the Lease client: %w", err)
	}
	return k, nil
}

// Cluster reads the Cluster.
func (k *Client) Cluster(ctx context.Context) (*api.Cluster, error) {
	out := &api.Cluster{}
	err := k.clusters.Get().Namespace(k.namespace).Resource("clusters").Name(k.cluster).MaxRetries(0).Do(ctx).Into(out)
	return result(out, err, "reading the Cluster")
}

// WritePromotion patches the status if the resourceVersion of c is still current. Writing the whole status would drop
// fields that only a newer operator knows.
func (k *Client) WritePromotion(ctx context.Context, c *api.Cluster) (*api.Cluster, error) {
	s := &c.Status
	patch, err := json.Marshal(map[string]any{
		"metadata": map[string]any{"resourceVersion": c.ResourceVersion},
		"status": map[string]any{
			"currentPrimary": s.CurrentPrimary, "currentPrimaryTimestamp": s.CurrentPrimaryTimestamp,
			"currentPrimaryGeneration": s.CurrentPrimaryGeneration, "promotionGTIDExecuted": s.PromotionGTIDExecuted,
			"currentPrimaryServerUUID": s.CurrentPrimaryServerUUID,
		},
	})
	if err != nil {
		return nil, fmt.Errorf("encoding the promotion: %w", err)
	}
	out := &api.Cluster{}
	err = k.clusters.Patch(types.MergePatchType).Namespace(k.namespace).Resource("clusters").Name(k.cluster).SubResource("status").
		MaxRetries(0).Body(patch).Do(ctx).Into(out)
	return result(out, err, "writing the promotion into the Cluster's status")
}

// WatchCluster watches the Cluster, starting with its current state.
func (k *Client) WatchCluster(ctx context.Context) (watch.Interface, error) {
	return k.watch(ctx, k.clusters, "clusters", k.cluster)
}

// Lease reads the primary Lease.
func (k *Client) Lease(ctx context.Context) (*coordinationv1.Lease, error) {
	out := &coordinationv1.Lease{}
	err := k.leases.Get().Namespace(k.namespace).Resource("leases").Name(k.lease).MaxRetries(0).Do(ctx).Into(out)
	return result(out, err, "reading the primary Lease")
}

// UpdateLease writes l if its resourceVersion is still current.
func (k *Client) UpdateLease(ctx context.Context, l *coordinationv1.Lease) (*coordinationv1.Lease, error) {
	out := &coordinationv1.Lease{}
	err := k.leases.Put().Namespace(k.namespace).Resource("leases").Name(k.lease).MaxRetries(0).Body(l).Do(ctx).Into(out)
	return result(out, err, "writing the primary Lease")
}

// WatchLease watches the primary Lease, starting with its current state.
func (k *Client) WatchLease(ctx context.Context) (watch.Interface, error) {
	return k.watch(ctx, k.leases, "leases", k.lease)
}

// PodStopping reads the Pod.
func (k *Client) PodStopping(ctx context.Context, name, uid string) (bool, error) {
	raw, err := k.clusters.Get().AbsPath("/api/v1").Namespace(k.namespace).Resource("pods").Name(name).MaxRetries(0).Do(ctx).Raw()
	if apierrors.IsNotFound(err) {
		return true, nil
	}
	pod := metav1.PartialObjectMetadata{}
	if err == nil {
		err = json.Unmarshal(raw, &pod)
	}
	if err != nil {
		return false, fmt.Errorf("reading the Pod: %w", err)
	}
	return string(pod.UID) != uid || pod.DeletionTimestamp != nil, nil
}

// watch sends no resourceVersion, so the API server starts with the current object. An instance therefore needs no
// permission to list, and its version cannot be too old.
func (k *Client) watch(ctx context.Context, c rest.Interface, resource, name string) (watch.Interface, error) {
	seconds := int64(watchTimeout / time.Second)
	options := metav1.ListOptions{
		Watch: true, AllowWatchBookmarks: true, TimeoutSeconds: &seconds,
		FieldSelector: fields.OneTermEqualSelector("metadata.name", name).String(),
	}
	w, err := c.Get().Namespace(k.namespace).Resource(resource).VersionedParams(&options, k.parameters).MaxRetries(0).Watch(ctx)
	if err != nil {
		return nil, fmt.Errorf("watching %s: %w", resource, err)
	}
	return w, nil
}

func result[T any](out *T, err error, doing string) (*T, error) {
	if err != nil {
		return nil, fmt.Errorf("%s: %w", doing, err)
	}
	return out, nil
}

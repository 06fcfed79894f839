package cmd

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/replicacluster/source"
)

// route is how the plugin reaches a source.
type route struct {
	dial source.Dialer
	// how describes it, for the end of a sentence.
	how string
	// forwarded is true for a port-forward to a Pod.
	forwarded bool
	// forbidden is set once the API server has refused a port-forward.
	forbidden atomic.Pointer[error]
}

// refused returns an error if a failure was the user's lack of permission, and no problem of the source.
func (r *route) refused() error {
	if err := r.forbidden.Load(); err != nil {
		return permitted(*err, "forward ports")
	}
	return nil
}

func direct(host string, port int) *route {
	address := net.JoinHostPort(host, strconv.Itoa(port))
	return &route{how: "from this computer", dial: func(ctx context.Context) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, "tcp", address)
	}}
}

// serviceName is a reading of a host as a name in the Kubernetes DNS.
type serviceName struct {
	// hostname selects one endpoint of a headless Service.
	hostname, service, namespace string
}

// serviceSuffix leaves out other DNS domains, which may belong to other Kubernetes clusters.
var serviceSuffix = regexp.MustCompile(`\.svc(\.cluster\.local\.?)?$`)

// serviceNames returns the Services that a Pod in namespace may mean by host, in the resolver's order. certain is true
// if host can only be a Service.
func serviceNames(host, namespace string) (names []serviceName, certain bool) {
	host = strings.ToLower(host)
	certain = serviceSuffix.MatchString(host)
	if _, err := netip.ParseAddr(host); err == nil || !certain && strings.HasSuffix(host, ".") {
		return nil, false
	}
	labels := strings.Split(serviceSuffix.ReplaceAllString(host, ""), ".")
	readings := [][]string{labels}
	if !certain {
		readings = [][]string{append(slices.Clone(labels), namespace), labels}
	}
	for _, l := range readings {
		switch len(l) {
		case 2:
			names = append(names, serviceName{service: l[0], namespace: l[1]})
		case 3:
			names = append(names, serviceName{hostname: l[0], service: l[1], namespace: l[2]})
		}
	}
	return names, certain
}

// routeTo finds the way to the source of a Cluster in namespace. A problem of the source is a *source.Error.
func routeTo(ctx context.Context, o Options, c client.Client, namespace string, a protocol.SourceAccess) (*route, error) {
	names, certain := serviceNames(a.Host, namespace)
	for _, name := range names {
		service := &corev1.Service{}
		switch err := c.Get(ctx, client.ObjectKey{Namespace: name.namespace, Name: name.service}, service); {
		case err == nil:
			return routeThrough(ctx, o, c, service, name.hostname, a.Port)
		case apierrors.IsNotFound(err) && certain:
			return nil, unreachable("There is no Service %s in namespace %s. Check connectionParameters.host.", name.service, name.namespace)
		case apierrors.IsNotFound(err), apierrors.IsForbidden(err) && !certain:
		default:
			return nil, permitted(err, fmt.Sprintf("read the Service %s in namespace %s", name.service, name.namespace))
		}
	}
	return direct(a.Host, a.Port), nil
}

// standbyRoute finds the way to a source that is still a standby, so that a writable Cluster can check the path that it
// needs after its demotion. The standby's -rw has no endpoints yet, and its -r leads to the same accounts and certificates.
// It returns nil if there is no such way.
func standbyRoute(ctx context.Context, o Options, c client.Client, subject *api.Cluster, a protocol.SourceAccess) *route {
	service, domain, _ := strings.Cut(a.Host, ".")
	standby, isWriter := strings.CutSuffix(service, "-rw")
	if !isWriter || subject.Status.ReadOnly() || subject.Spec.WantsReplica() {
		return nil
	}
	a.Host = strings.TrimSuffix(standby+"-r."+domain, ".")
	if way, err := routeTo(ctx, o, c, subject.Namespace, a); err == nil && way.forwarded {
		return way
	}
	return nil
}

func routeThrough(ctx context.Context, o Options, c client.Client, s *corev1.Service, hostname string, port int) (*route, error) {
	if s.Spec.Type == corev1.ServiceTypeExternalName {
		return direct(s.Spec.ExternalName, port), nil
	}
	ready, err := readyEndpoints(ctx, c, s.Namespace, s.Name)
	if err != nil {
		return nil, permitted(err, "list EndpointSlices in namespace "+s.Namespace)
	}
	n := slices.IndexFunc(ready, func(e endpoint) bool { return hostname == "" || e.hostname == hostname })
	if n < 0 {
		return nil, unreachable("The Service %s/%s has no ready endpoint for this host. Check that the source runs. "+
			"The -rw Service of a replica cluster has none until a demotion or its promotion.", s.Namespace, s.Name)
	}
	e := ready[n]
	target, found := e.targetPort(s, port)
	if !found {
		return nil, unreachable("The Service %s/%s does not route port %d. Check connectionParameters.port.", s.Namespace, s.Name, port)
	}
	if e.pod == "" {
		return direct(e.address, target), nil
	}
	forward, err := o.Dial()
	if err != nil {
		return nil, err
	}
	r := &route{forwarded: true, how: fmt.Sprintf("through a port-forward to the Pod %s/%s", s.Namespace, e.pod)}
	r.dial = func(ctx context.Context) (net.Conn, error) {
		conn, err := forward(ctx, s.Namespace, e.pod, target)
		if apierrors.IsForbidden(err) {
			r.forbidden.Store(&err)
		}
		return conn, err
	}
	return r, nil
}

func unreachable(format string, args ...any) error {
	return &source.Error{Problems: []protocol.SourceProblem{{Reason: api.ReasonSourceUnreachable, Message: fmt.Sprintf(format, args...)}}}
}

// endpoint is a ready endpoint of a Service.
type endpoint struct {
	// pod is empty for an endpoint outside Kubernetes.
	pod, hostname, address string
	ports                  []discoveryv1.EndpointPort
}

func readyEndpoints(ctx context.Context, c client.Reader, namespace, service string) ([]endpoint, error) {
	list := &discoveryv1.EndpointSliceList{}
	if err := c.List(ctx, list, client.InNamespace(namespace), client.MatchingLabels{discoveryv1.LabelServiceName: service}); err != nil {
		return nil, err
	}
	var ready []endpoint
	for _, slice := range list.Items {
		for _, e := range slice.Endpoints {
			if !ptr.Deref(e.Conditions.Ready, true) || len(e.Addresses) == 0 {
				continue
			}
			found := endpoint{hostname: ptr.Deref(e.Hostname, ""), address: e.Addresses[0], ports: slice.Ports}
			if e.TargetRef != nil && e.TargetRef.Kind == "Pod" {
				found.pod = e.TargetRef.Name
			}
			ready = append(ready, found)
		}
	}
	return ready, nil
}

// targetPort maps a port of the Service to the endpoint's. A headless Service maps none.
func (e endpoint) targetPort(s *corev1.Service, port int) (target int, found bool) {
	if s.Spec.ClusterIP == corev1.ClusterIPNone {
		return port, true
	}
	for _, p := range s.Spec.Ports {
		for _, own := range e.ports {
			if int(p.Port) == port && ptr.Deref(own.Name, "") == p.Name && own.Port != nil {
				return int(*own.Port), true
			}
		}
	}
	return 0, false
}

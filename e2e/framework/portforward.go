package framework

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/transport/spdy"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// forward connects to SERVICE.NAMESPACE.svc:PORT through the API server, as kubectl port-forward does. Each connection
// goes to a Pod that the Service routes to at that time. The Service's port must equal the Pod's.
func (e *Environment) forward(ctx context.Context, address string) (net.Conn, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	service, namespace, _ := strings.Cut(strings.TrimSuffix(host, ".svc"), ".")
	pod, err := e.routedPod(ctx, client.ObjectKey{Namespace: namespace, Name: service})
	if err != nil {
		return nil, err
	}
	conn, err := e.forwardToPod(ctx, client.ObjectKey{Namespace: namespace, Name: pod}, port)
	if err != nil {
		return nil, fmt.Errorf("forwarding port %s of Pod %s: %w", port, pod, err)
	}
	return conn, nil
}

func (e *Environment) routedPod(ctx context.Context, service client.ObjectKey) (string, error) {
	list := &discoveryv1.EndpointSliceList{}
	if err := e.Client.List(ctx, list, client.InNamespace(service.Namespace), client.MatchingLabels{discoveryv1.LabelServiceName: service.Name}); err != nil {
		return "", err
	}
	for _, slice := range list.Items {
		for _, endpoint := range slice.Endpoints {
			if ready := endpoint.Conditions.Ready; (ready == nil || *ready) && endpoint.TargetRef != nil {
				return endpoint.TargetRef.Name, nil
			}
		}
	}
	return "", fmt.Errorf("the Service %s has no ready endpoint", service)
}

func (e *Environment) forwardToPod(ctx context.Context, pod client.ObjectKey, port string) (net.Conn, error) {
	server, _, err := rest.DefaultServerUrlFor(e.Config)
	if err != nil {
		return nil, err
	}
	url := server.JoinPath("/api/v1/namespaces", pod.Namespace, "pods", pod.Name, "portforward")
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url.String(), nil)
	if err != nil {
		return nil, err
	}
	transport, upgrader, err := spdy.RoundTripperFor(e.Config)
	if err != nil {
		return nil, err
	}
	session, _, err := spdy.NegotiateStreaming(upgrader, &http.Client{Transport: transport}, request, "portforward.k8s.io")
	if err != nil {
		return nil, err
	}
	var data io.ReadWriter
	for _, kind := range []string{corev1.StreamTypeError, corev1.StreamTypeData} { // the kubelet waits for both
		headers := http.Header{}
		headers.Set(corev1.StreamType, kind)
		headers.Set(corev1.PortHeader, port)
		headers.Set(corev1.PortForwardRequestIDHeader, "0")
		if data, err = session.CreateStream(headers); err != nil {
			_ = session.Close()
			return nil, err
		}
	}
	ours, theirs := net.Pipe() // a stream has no deadlines
	relay := func(to io.Writer, from io.Reader) {
		_, _ = io.Copy(to, from)
		_ = theirs.Close()
		_ = session.Close()
	}
	go relay(data, theirs)
	go relay(theirs, data)
	return ours, nil
}

package control

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/portforward"
	"k8s.io/client-go/transport/spdy"
	"k8s.io/streaming/pkg/httpstream"
)

// Forward is a Dialer through the API server, as kubectl port-forward: it needs the right to create pods/portforward.
func Forward(config *rest.Config) (Dialer, error) {
	config = rest.CopyConfig(config)
	config.GroupVersion, config.APIPath = &corev1.SchemeGroupVersion, "/api"
	config.NegotiatedSerializer = scheme.Codecs.WithoutConversion()
	client, err := rest.RESTClientFor(config)
	if err != nil {
		return nil, fmt.Errorf("connecting: %w", err)
	}
	return func(ctx context.Context, namespace, pod string, port int) (net.Conn, error) {
		request := client.Post().Resource("pods").Namespace(namespace).Name(pod).SubResource("portforward")
		dialer, err := upgrade(config, request)
		if err != nil {
			return nil, err
		}
		return open(ctx, dialer, port)
	}, nil
}

// upgrade prefers WebSockets, and falls back to the protocol of older API servers and proxies.
func upgrade(config *rest.Config, request *rest.Request) (httpstream.Dialer, error) {
	transport, upgrader, err := spdy.RoundTripperFor(config)
	if err != nil {
		return nil, fmt.Errorf("connecting: %w", err)
	}
	older := &spdyDialer{transport: transport}
	older.dialer = spdy.NewDialerForStreaming(upgrader, &http.Client{Transport: older}, http.MethodPost, request.URL())
	newer, err := portforward.NewSPDYOverWebsocketDialerForStreaming(request.URL(), config)
	if err != nil {
		return nil, fmt.Errorf("connecting: %w", err)
	}
	return portforward.NewFallbackDialerForStreaming(newer, older, func(err error) bool {
		return httpstream.IsUpgradeFailure(err) || httpstream.IsHTTPSProxyError(err)
	}), nil
}

// spdyDialer keeps the status code of a refusal, which client-go reduces to text. It serves one attempt.
type spdyDialer struct {
	dialer    httpstream.Dialer
	transport http.RoundTripper
	code      int
}

func (d *spdyDialer) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := d.transport.RoundTrip(request)
	if err == nil {
		d.code = response.StatusCode
	}
	return response, err
}

func (d *spdyDialer) Dial(protocols ...string) (httpstream.Connection, string, error) {
	connection, protocol, err := d.dialer.Dial(protocols...)
	if err != nil && (d.code == http.StatusForbidden || d.code == http.StatusUnauthorized) {
		err = apierrors.NewGenericServerResponse(d.code, http.MethodPost, corev1.Resource("pods/portforward"), "", err.Error(), 0, false)
	}
	return connection, protocol, err
}

// open connects to a port, or returns when ctx ends. The dialer itself takes no context.
func open(ctx context.Context, dialer httpstream.Dialer, port int) (net.Conn, error) {
	type opened struct {
		conn net.Conn
		err  error
	}
	result := make(chan opened, 1)
	go func() {
		c, err := dial(dialer, port)
		if err == nil && ctx.Err() != nil {
			_ = c.Close()
			return
		}
		result <- opened{c, err}
	}()
	select {
	case r := <-result:
		return r.conn, r.err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func dial(dialer httpstream.Dialer, port int) (net.Conn, error) {
	connection, _, err := dialer.Dial(portforward.PortForwardProtocolV1Name)
	if err != nil {
		return nil, cause(err)
	}
	headers := http.Header{}
	headers.Set(corev1.StreamType, corev1.StreamTypeError)
	headers.Set(corev1.PortHeader, strconv.Itoa(port))
	headers.Set(corev1.PortForwardRequestIDHeader, "0")
	failure, err := connection.CreateStream(headers)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("opening a port-forward to the Pod: %w", err), connection.Close())
	}
	_ = failure.Close() // nothing is sent on it
	headers.Set(corev1.StreamType, corev1.StreamTypeData)
	data, err := connection.CreateStream(headers)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("opening a port-forward to the Pod: %w", err), connection.Close())
	}
	s := &stream{Stream: data, connection: connection}
	go s.watch(failure)
	return s, nil
}

// cause extracts the API server's error, which an upgrade error hides from errors.As.
func cause(err error) error {
	if upgrade, is := errors.AsType[*httpstream.UpgradeFailureError](err); is {
		return upgrade.Cause
	}
	return err
}

// stream adapts a port-forward stream to net.Conn.
type stream struct {
	httpstream.Stream
	connection httpstream.Connection
}

// watch closes the connection when the node reports that forwarding failed.
func (s *stream) watch(failure io.Reader) {
	if text, err := io.ReadAll(failure); err != nil || len(strings.TrimSpace(string(text))) > 0 {
		_ = s.Close()
	}
}

func (s *stream) Close() error {
	return errors.Join(s.Reset(), s.connection.Close())
}

// A stream has no addresses and no deadlines. The caller closes the connection instead.
func (s *stream) LocalAddr() net.Addr              { return nowhere{} }
func (s *stream) RemoteAddr() net.Addr             { return nowhere{} }
func (s *stream) SetDeadline(time.Time) error      { return nil }
func (s *stream) SetReadDeadline(time.Time) error  { return nil }
func (s *stream) SetWriteDeadline(time.Time) error { return nil }

type nowhere struct{}

func (nowhere) Network() string { return "portforward" }
func (nowhere) String() string  { return "portforward" }

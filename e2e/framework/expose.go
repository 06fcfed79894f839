package framework

import (
	"context"
	"fmt"
	"io"
	"net"

	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
)

// Expose forwards a port on loopback to a Service's MySQL port until ctx is done, for programs on this computer. It
// returns the port's address.
func (e *Environment) Expose(ctx context.Context, service client.ObjectKey) (string, error) {
	return expose(ctx, func(ctx context.Context) (net.Conn, error) {
		return e.Dial(ctx, "tcp", fmt.Sprintf("%s.%s.svc:%d", service.Name, service.Namespace, api.PortMySQL))
	})
}

func expose(ctx context.Context, dial func(context.Context) (net.Conn, error)) (string, error) {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return "", err
	}
	context.AfterFunc(ctx, func() { _ = listener.Close() })
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go relay(ctx, conn, dial)
		}
	}()
	return listener.Addr().String(), nil
}

func relay(ctx context.Context, from net.Conn, dial func(context.Context) (net.Conn, error)) {
	defer func() { _ = from.Close() }()
	to, err := dial(ctx)
	if err != nil {
		return
	}
	go func() {
		_, _ = io.Copy(to, from)
		_ = to.Close()
	}()
	_, _ = io.Copy(from, to)
}

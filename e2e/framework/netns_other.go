//go:build !linux

package framework

import (
	"context"
	"errors"
	"net"
)

func dialInNamespace(context.Context, string, string) (net.Conn, error) {
	return nil, errors.New("the lab needs Linux")
}

//go:build !linux

package framework

import "errors"

func inNamespace[T any](string, func() (T, error)) (none T, _ error) {
	return none, errors.New("the lab needs Linux")
}

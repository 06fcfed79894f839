package framework

import (
	"fmt"

	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// As returns a client that impersonates a user, with extra as the user's additional attributes. An empty name means the
// administrator.
func (e *Environment) As(user string, extra map[string][]string) (client.Client, error) {
	config := rest.CopyConfig(e.Config)
	if user != "" {
		config.Impersonate = rest.ImpersonationConfig{UserName: user, Extra: extra}
	}
	c, err := client.New(config, client.Options{Scheme: e.Client.Scheme(), Mapper: e.Client.RESTMapper()})
	if err != nil {
		return nil, fmt.Errorf("connecting as %s: %w", user, err)
	}
	return c, nil
}

// Package credentials provides the built-in accounts' names and passwords, from the mounted Secrets and from the
// operator. It needs no server, so it is built before the subsystems.
package credentials

import (
	"errors"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/accounts/rotation"
	"cnmsql.co/operator/instance/manager/subsystem"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// Store holds the credentials of one instance.
type Store struct {
	// Keyring knows which passwords apply during a rotation.
	Keyring *rotation.Keyring

	env     subsystem.Env
	secrets *secrets
}

// New returns a Store that reads the Secrets on demand.
func New(env subsystem.Env) *Store {
	mounted := newSecrets(env.Paths.Credentials)
	return &Store{Keyring: rotation.NewKeyring(env.Instance, mounted.value), env: env, secrets: mounted}
}

// Mounted returns one key of an account's Secret.
func (s *Store) Mounted(account, key string) (string, error) { return s.secrets.value(account, key) }

// Account returns the user and the password in an account's Secret.
func (s *Store) Account(name string) (user, password string, err error) {
	if user, err = s.Mounted(name, api.SecretKeyUsername); err != nil {
		return "", "", err
	}
	password, err = s.Mounted(name, api.SecretKeyPassword)
	return user, password, err
}

// ControlPassword returns the password of the manager's own login.
func (s *Store) ControlPassword() (string, error) { return s.Keyring.Local(api.BuiltinControl) }

// Source returns the settings for replicating from an instance, or cloning it.
func (s *Store) Source(instance string) (flavor.Source, error) {
	host := api.InstanceHost(s.env.Namespace, instance)
	user, userErr := s.Mounted(api.BuiltinReplication, api.SecretKeyUsername)
	password, err := s.Keyring.Remote(host)
	if err = errors.Join(userErr, err); err != nil {
		return flavor.Source{}, err
	}
	tls := s.env.Paths.ReplicationTLS()
	return flavor.Source{Host: host, Port: s.env.Port(instance), User: user, Password: password, CA: tls.CA, Cert: tls.Cert, Key: tls.Key}, nil
}

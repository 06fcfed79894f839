package manager

import (
	"context"
	"crypto/rand"
	"errors"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/internal/accounts/rotation"
	"cnmsql.co/operator/instance/internal/control/kube"
	"cnmsql.co/operator/instance/mysql"
	"cnmsql.co/operator/instance/protocol"
	"cnmsql.co/operator/instance/provision"
)

// data provides provisioning with its inputs from the Cluster and the mounted Secrets.
type data struct {
	Config
	cluster func() *api.Cluster
	secrets *secrets
	keyring *rotation.Keyring
}

// origin waits until the Cluster determines where the data comes from. Only the first primary of a Cluster that never
// had one starts empty, from a backup or from a source. Every other instance clones the current primary.
func (d *data) origin(ctx context.Context) (provision.Origin, error) {
	var origin provision.Origin
	_, err := kube.Await(ctx, d.cluster, func(c *api.Cluster) bool {
		if c == nil {
			return false
		}
		t := c.Status.PrimaryTransition
		switch {
		case !kube.HadData(c) && t != nil && t.Kind == api.TransitionBootstrap && t.To == d.Instance:
			var known bool
			origin, known = firstOrigin(c)
			return known
		case d.foreignPrimary(c):
			origin = provision.Join
		default:
			return false
		}
		return true
	})
	return origin, err
}

// maxStart is how long a server may take to accept connections.
func (d *data) maxStart() time.Duration {
	seconds := api.DefaultMaxStartDelay
	if c := d.cluster(); c != nil && c.Spec.MaxStartDelay > 0 {
		seconds = c.Spec.MaxStartDelay
	}
	return time.Duration(seconds) * time.Second
}

// nonAcker reports whether this instance must not acknowledge commits.
func (d *data) nonAcker() bool {
	c := d.cluster()
	return c != nil && c.Status.NonAcker(d.Instance).Instance != ""
}

func (d *data) foreignPrimary(c *api.Cluster) bool {
	return c != nil && c.Status.CurrentPrimary != "" && c.Status.CurrentPrimary != d.Instance
}

// source returns the settings for replicating from an instance, or cloning it.
func (d *data) source(instance string) (mysql.Source, error) {
	host := api.InstanceHost(d.Namespace, instance)
	user, userErr := d.secrets.value(api.BuiltinReplication, api.SecretKeyUsername)
	password, err := d.keyring.Remote(host)
	if err = errors.Join(userErr, err); err != nil {
		return mysql.Source{}, err
	}
	tls := d.paths().ReplicationTLS()
	return mysql.Source{Host: host, Port: d.port(instance), User: user, Password: password, CA: tls.CA, Cert: tls.Cert, Key: tls.Key}, nil
}

func (d *data) account(name string) (user, password string, err error) {
	if user, err = d.secrets.value(name, api.SecretKeyUsername); err != nil {
		return "", "", err
	}
	password, err = d.secrets.value(name, api.SecretKeyPassword)
	return user, password, err
}

func (d *data) accounts(ctx context.Context) (provision.Accounts, error) {
	c, err := kube.Await(ctx, d.cluster, func(c *api.Cluster) bool { return c != nil })
	if err != nil {
		return provision.Accounts{}, err
	}
	a := provision.Accounts{RootEverywhere: c.Spec.EnableSuperuserAccess, ReplicationSubject: "/CN=" + api.SubjectReplication, Group: d.usesGroup()}
	a.Root, err = d.secrets.value("root", api.SecretKeyPassword)
	if kube.HadData(c) && (err != nil || a.Root == "") {
		// This server will clone the primary, and get root's password with the clone.
		a.Root, err = rand.Text(), nil
	}
	if err != nil {
		return a, err
	}
	if a.Control.User, a.Control.Password, err = d.account("control"); err != nil {
		return a, err
	}
	a.Replication.User, a.Replication.Password, err = d.account("replication")
	return a, err
}

func (d *data) database(ctx context.Context) (provision.Database, error) {
	c, err := kube.Await(ctx, d.cluster, func(c *api.Cluster) bool { return c != nil })
	if err != nil {
		return provision.Database{}, err
	}
	i := c.Spec.Bootstrap.InitDB
	if i == nil {
		return provision.Database{}, errors.New("spec.bootstrap.initdb was replaced by spec.bootstrap.recovery")
	}
	out := provision.Database{Name: i.Database, CharacterSet: i.CharacterSet, Collation: i.Collation, PostInitSQL: i.PostInitSQL, Heartbeat: c.HeartbeatEnabled() && !d.usesGroup()}
	own := c.ForInstance(d.Instance)
	out.Components, out.LoadTimeZones, out.TimeZone = own.Spec.MySQL.Components, c.Spec.MySQL.LoadTimeZones, namedTimeZone(own)
	user, password, err := d.account("app")
	if err != nil {
		return out, err
	}
	if i.Owner != "" {
		user = i.Owner
	}
	if user == "" {
		user = i.Database
	}
	out.Owner = provision.Account{User: user, Password: password}
	return out, nil
}

// progress implements provision.Plan.Progress.
func (m *manager) progress(p *protocol.Provision) {
	if p != nil && (p.Step == protocol.StepInitialising || p.Step == protocol.StepCloning) {
		m.configurer.SetCloned(p.Step == protocol.StepCloning)
	}
	m.instance.Progress(p)
}

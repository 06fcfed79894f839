package provisioning

import (
	"context"
	"errors"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/control/kube"
	"cnmsql.co/operator/instance/manager/configuration"
	"cnmsql.co/operator/instance/provision"
	"cnmsql.co/operator/internal/mysql/randompassword"
)

// origin waits until the Cluster determines where the data comes from. Only the first primary of a Cluster that never
// had one starts empty, from a backup or from a source. Every other instance clones the current primary.
func (s *Subsystem) origin(ctx context.Context) (provision.Origin, error) {
	var origin provision.Origin
	_, err := kube.Await(ctx, s.Cluster, func(c *api.Cluster) bool {
		if c == nil {
			return false
		}
		t := c.Status.PrimaryTransition
		switch {
		case !kube.HadData(c) && t != nil && t.Kind == api.TransitionBootstrap && t.To == s.Instance:
			var known bool
			origin, known = firstOrigin(c)
			return known
		case s.OtherPrimary(c):
			origin = provision.Join
		default:
			return false
		}
		return true
	})
	return origin, err
}

// firstOrigin returns where the data of a Cluster's first instance comes from. It returns false while the status does not
// show yet that the spec asks for a replica cluster.
func firstOrigin(c *api.Cluster) (provision.Origin, bool) {
	switch seeding := c.Status.ReadOnly(); {
	case c.Spec.WantsReplica() && !seeding:
		return "", false
	case c.MayRecover():
		return provision.Recover, true
	case seeding:
		return provision.Seed, true
	case c.Spec.Import() != nil:
		return provision.Import, true
	}
	return provision.InitDB, true
}

func (s *Subsystem) accounts(ctx context.Context) (provision.Accounts, error) {
	c, err := kube.Await(ctx, s.Cluster, func(c *api.Cluster) bool { return c != nil })
	if err != nil {
		return provision.Accounts{}, err
	}
	a := provision.Accounts{RootEverywhere: c.Spec.EnableSuperuserAccess, ReplicationSubject: "/CN=" + api.SubjectReplication, Group: s.Group}
	a.Root, err = s.Credentials.Mounted("root", api.SecretKeyPassword)
	if kube.HadData(c) && (err != nil || a.Root == "") {
		// This server will clone the primary, and get root's password with the clone.
		a.Root, err = randompassword.New(), nil
	}
	if err != nil {
		return a, err
	}
	if a.Control.User, a.Control.Password, err = s.Credentials.Account("control"); err != nil {
		return a, err
	}
	a.Replication.User, a.Replication.Password, err = s.Credentials.Account("replication")
	return a, err
}

func (s *Subsystem) database(ctx context.Context) (provision.Database, error) {
	c, err := kube.Await(ctx, s.Cluster, func(c *api.Cluster) bool { return c != nil })
	if err != nil {
		return provision.Database{}, err
	}
	i := c.Spec.Bootstrap.InitDB
	if i == nil {
		return provision.Database{}, errors.New("spec.bootstrap.initdb was replaced by spec.bootstrap.recovery")
	}
	out := provision.Database{
		Name: i.Database, CharacterSet: i.CharacterSet, Collation: i.Collation, PostInitSQL: i.PostInitSQL,
		Heartbeat: c.HeartbeatEnabled() && !s.Group,
	}
	own := c.ForInstance(s.Instance)
	out.Components, out.LoadTimeZones, out.TimeZone = own.Spec.MySQL.Components, c.Spec.MySQL.LoadsTimeZones(), configuration.NamedTimeZone(own)
	if i.Secret == nil && c.ImportsAccounts() {
		return out, nil
	}
	user, password, err := s.Credentials.Account("app")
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

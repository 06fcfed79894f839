package rotation

import api "cnmsql.co/operator/api/v1alpha1"

// Member returns the replication password with which the members of a group connect to each other.
func (k *Keyring) Member() (string, error) {
	if p, ok := k.sent(api.BuiltinReplication); ok && p.InUse() != "" {
		return p.InUse(), nil
	}
	return k.mounted(api.BuiltinReplication, api.SecretKeyPassword)
}

// StoreMember runs store, which gives the server the password of Member, and records the outcome for MemberStale.
func (k *Keyring) StoreMember(store func() error) error {
	// If the password changes before store reads it, the server counts as stale, and stores it again.
	password, err := k.Member()
	if err != nil {
		return err
	}
	k.Followed("")
	if err := store(); err != nil {
		return err
	}
	k.Followed(password)
	return nil
}

// MemberStale reports whether a group member has to store the password of Member. That does not affect its open
// connections, so members need not take turns as replicas do.
func (k *Keyring) MemberStale() bool {
	password, err := k.Member()
	return err == nil && !k.channelHas(password)
}

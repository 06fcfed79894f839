package v1alpha1

// WithImplied returns a copy of the Cluster with the settings that its profile and its other fields imply, in the fields
// that it leaves empty. Unlike Resolved it adds no defaults, so it serves revisions and the printing of a profile.
func (c *Cluster) WithImplied() *Cluster {
	out := *c
	c.Spec.DeepCopyInto(&out.Spec)
	out.imply()
	return &out
}

func (c *Cluster) imply() {
	c.expandProfile()
	c.implyBackgroundFlush()
}

// ProtocolSafeDefaults is the first version of the control protocol whose managers apply the settings that are implied
// without a profile.
const ProtocolSafeDefaults int32 = 1

// ManagersOutdated reports whether an instance may run a manager from before ProtocolSafeDefaults.
func (c *Cluster) ManagersOutdated() bool {
	return c.Established() && c.Status.ManagerProtocol < ProtocolSafeDefaults
}

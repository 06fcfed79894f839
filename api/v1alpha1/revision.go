package v1alpha1

// ForInstance returns the Cluster that an instance's Pod and my.cnf are built from. Its spec.imageName is the resolved
// image. The result may share memory with c and must not be changed.
func (c *Cluster) ForInstance(_ string) *Cluster {
	out := *c
	out.Spec.ImageName = c.WantedImage()
	return &out
}

package objects

import (
	"path"
	"strings"

	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

// RequestedImage is the server image that the operator asked for when it created a Pod. Compare the spec with this, not
// with ServerImage: an admission webhook may have moved the image to a mirror, or pinned its digest.
func RequestedImage(c *api.Cluster, pod *corev1.Pod) string {
	if image := pod.Annotations[api.AnnotationImage]; image != "" {
		return image
	}
	// The Pod is from an operator that did not record the image.
	built, actual := c.ForInstance(pod.Name), ServerImage(pod)
	if api.SamePod(pod.Annotations[api.AnnotationRevision], built.Revision()) && mayMirror(actual, built.Spec.ImageName) {
		return built.Spec.ImageName
	}
	return actual
}

// RunsWantedServer reports whether a Pod's server is that of the present spec, so that it can validate the configuration.
func RunsWantedServer(c *api.Cluster, pod *corev1.Pod) bool {
	return RequestedImage(c, pod) == c.WantedImage() || pod.Annotations[api.AnnotationImage] == "" && mayMirror(ServerImage(pod), c.WantedImage())
}

// mayMirror reports whether two references have the same last path element, and agree in the tag and the digest
// wherever both have one.
func mayMirror(a, b string) bool {
	nameA, tagA, digestA := splitImage(a)
	nameB, tagB, digestB := splitImage(b)
	agree := func(x, y string) bool { return x == y || x == "" || y == "" }
	return nameA == nameB && agree(tagA, tagB) && agree(digestA, digestB)
}

func splitImage(image string) (name, tag, digest string) {
	name, digest, _ = strings.Cut(image, "@")
	if name, tag, _ = strings.Cut(path.Base(name), ":"); tag == "" && digest == "" {
		tag = "latest"
	}
	return name, tag, digest
}

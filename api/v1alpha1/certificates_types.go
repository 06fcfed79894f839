package v1alpha1

import corev1 "k8s.io/api/core/v1"

// CertificatesConfiguration is how the servers and their replicas prove who they are. By default cert-manager issues all
// certificates from a certificate authority of the Cluster's own. What is set here concerns connections to the servers; the
// managers' control API always keeps to that authority. Another Secret reaches a server when its Pod is made anew
// (kubectl cnmsql restart), another content of a Secret within about a minute by itself. A Secret may be written as a plain
// name, which is stored as {name: ...}; server-side apply needs the stored form.
// +kubebuilder:validation:XValidation:rule="!has(self.serverTLSSecret) || has(self.serverCASecret)",message="serverTLSSecret needs serverCASecret, the authority by which replicas know the servers"
// +kubebuilder:validation:XValidation:rule="!has(self.serverTLSSecret) || !has(self.issuerRef)",message="serverTLSSecret and issuerRef exclude each other: either the certificate is yours or it is issued"
// +kubebuilder:validation:XValidation:rule="!has(self.replicationTLSSecret) || has(self.clientCASecret)",message="replicationTLSSecret needs clientCASecret, the authority by which servers know the replicas"
type CertificatesConfiguration struct {
	// ServerCASecret names a Secret with the authority of the servers' certificates. With serverTLSSecret or issuerRef, its
	// ca.crt is trusted. Without them cert-manager issues the servers' certificates from it, for which it holds the
	// authority's tls.crt and tls.key.
	// +optional
	ServerCASecret *corev1.LocalObjectReference `json:"serverCASecret,omitempty"`

	// ServerTLSSecret names a Secret with the certificate that every server shows, tls.crt and tls.key. It is valid for the
	// host names of all instances, by which replicas reach them.
	// +optional
	ServerTLSSecret *corev1.LocalObjectReference `json:"serverTLSSecret,omitempty"`

	// ClientCASecret names a Secret with an authority whose client certificates the servers accept for accounts that need one.
	// With replicationTLSSecret, its ca.crt is trusted. Without, cert-manager issues the replicas' certificate from it, for
	// which it holds the authority's tls.crt and tls.key.
	// +optional
	ClientCASecret *corev1.LocalObjectReference `json:"clientCASecret,omitempty"`

	// ReplicationTLSSecret names a Secret with the certificate by which replicas log in, tls.crt and tls.key. Its subject is
	// the common name cnmsql-replication and nothing else.
	// +optional
	ReplicationTLSSecret *corev1.LocalObjectReference `json:"replicationTLSSecret,omitempty"`

	// ServerAltDNSNames are further host names for which the servers' certificates are valid.
	// +optional
	ServerAltDNSNames []string `json:"serverAltDNSNames,omitempty"`

	// IssuerRef is the issuer of cert-manager's that the servers' certificates come from. It signs for host names inside the
	// Kubernetes cluster. One that does not tell its authority (ca.crt of what it issues) needs serverCASecret.
	// +optional
	IssuerRef *IssuerReference `json:"issuerRef,omitempty"`
}

// IssuerReference names an issuer of certificates.
type IssuerReference struct {
	// Name of the issuer.
	// +kubebuilder:validation:MinLength=1
	Name string `json:"name"`

	// Kind is Issuer (the default), in the Cluster's namespace, or ClusterIssuer, or that of an external issuer.
	// +optional
	Kind string `json:"kind,omitempty"`

	// Group of the kind. Default: cert-manager.io.
	// +optional
	Group string `json:"group,omitempty"`
}

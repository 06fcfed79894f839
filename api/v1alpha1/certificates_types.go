package v1alpha1

import corev1 "k8s.io/api/core/v1"

// CertificatesConfiguration configures TLS for MySQL connections and replication. By default cert-manager issues all
// certificates from the Cluster's own CA; the instance managers' control API always uses that CA. Naming another Secret
// starts a rollout, and takes effect in each new Pod. New content in the same Secret is reloaded within
// about a minute. A Secret may be written as a plain name, which is stored as {name: ...}; server-side apply needs the
// stored form.
// +kubebuilder:validation:XValidation:rule="!has(self.serverTLSSecret) || has(self.serverCASecret)",message="serverTLSSecret needs serverCASecret, the CA that replicas verify the servers with"
// +kubebuilder:validation:XValidation:rule="!has(self.serverTLSSecret) || !has(self.issuerRef)",message="serverTLSSecret and issuerRef are mutually exclusive: set only one"
// +kubebuilder:validation:XValidation:rule="!has(self.replicationTLSSecret) || has(self.clientCASecret)",message="replicationTLSSecret needs clientCASecret, the CA that servers verify the replicas with"
type CertificatesConfiguration struct {
	// ServerCASecret names a Secret with the CA of the server certificates. With serverTLSSecret or issuerRef, its
	// ca.crt is trusted. Without them, cert-manager issues the server certificates from it, so it must contain the CA's
	// tls.crt and tls.key.
	// +optional
	ServerCASecret *corev1.LocalObjectReference `json:"serverCASecret,omitempty"`

	// ServerTLSSecret names a Secret with the certificate (tls.crt and tls.key) that every server presents. It must be
	// valid for the host names of all instances, because replicas connect to them.
	// +optional
	ServerTLSSecret *corev1.LocalObjectReference `json:"serverTLSSecret,omitempty"`

	// ClientCASecret names a Secret with a CA whose client certificates the servers accept for accounts that require
	// one. With replicationTLSSecret, its ca.crt is trusted. Without it, cert-manager issues the replication
	// certificate from this CA, so the Secret must contain the CA's tls.crt and tls.key.
	// +optional
	ClientCASecret *corev1.LocalObjectReference `json:"clientCASecret,omitempty"`

	// ReplicationTLSSecret names a Secret with the client certificate (tls.crt and tls.key) that replicas log in with.
	// Its subject must be exactly CN=cnmsql-replication.
	// +optional
	ReplicationTLSSecret *corev1.LocalObjectReference `json:"replicationTLSSecret,omitempty"`

	// ServerAltDNSNames are additional host names for the server certificates.
	// +optional
	ServerAltDNSNames []string `json:"serverAltDNSNames,omitempty"`

	// IssuerRef is the cert-manager issuer of the server certificates. It must sign in-cluster host names. If it does
	// not put a ca.crt into the Secrets that it issues, set serverCASecret too.
	// +optional
	IssuerRef *IssuerReference `json:"issuerRef,omitempty"`
}

// IssuerReference names a cert-manager issuer.
type IssuerReference struct {
	// Name of the issuer.
	// +kubebuilder:validation:MinLength=1
	Name string `json:"name"`

	// Kind is Issuer (in the Cluster's namespace), ClusterIssuer, or the kind of an external issuer. Default: Issuer.
	// +optional
	Kind string `json:"kind,omitempty"`

	// Group is the API group of the issuer. Default: cert-manager.io.
	// +optional
	Group string `json:"group,omitempty"`
}

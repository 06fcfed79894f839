// Package certificates requests a Cluster's certificates from cert-manager, validates those that the user provides, and
// maintains the bundle of CAs that the Cluster's components trust.
//
// Invariants:
//   - A certificate is requested before its instance is created, so that no Pod waits for one.
//   - The control API uses only the Cluster's own CA. User-provided certificates are only for MySQL connections.
//     Nothing is requested from a foreign Issuer.
//   - Components always trust each other. A certificate is reissued under a new CA only once every instance is known to
//     trust that CA. A replaced CA stays trusted until no instance may still present a certificate that it signed.
//   - This package reads certificates, and checks only that private keys match them. cert-manager or the user writes
//     those Secrets, and Pods mount them. This package writes the trust bundle Secret, which holds no key.
//   - Nothing is polled: a change to a Certificate, a Secret or an instance's certificates triggers a reconcile. Only a
//     missing cert-manager is checked once a minute, and is picked up without a restart.
//   - No issued Secret outlives its use. An instance's Secret is deleted with its Certificate. That is deleted once the
//     instance is removed and its Pod is gone, or once it is no longer wanted and no Pod mounts it. The others are
//     deleted with the Cluster. No Secret is deleted before its Certificate, which would cause a reissue. The exception
//     is a Secret issued during the Cluster's deletion: it is not adopted, since it is indistinguishable from one that
//     the user kept or restored.
//
// It owns status.certificates, the condition CertificatesReady, and the Pod annotation that makes the kubelet refresh
// the mounted Secrets.
package certificates

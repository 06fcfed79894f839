# kustomize renames objects, but does not update these references to them.
apiVersion: builtin
kind: ReplacementTransformer
metadata:
  name: names
replacements:
# Each certificate is for the DNS name of its Service.
- source: {kind: Service, name: operator-webhook, fieldPath: metadata.name}
  targets:
  - select: {kind: Certificate, name: operator-webhook}
    fieldPaths: [spec.dnsNames.*]
    options: {delimiter: ".", index: 0}
- source: {kind: Service, name: operator-webhook, fieldPath: metadata.namespace}
  targets:
  - select: {kind: Certificate, name: operator-webhook}
    fieldPaths: [spec.dnsNames.*]
    options: {delimiter: ".", index: 1}
- source: {kind: Service, name: operator-metrics, fieldPath: metadata.name}
  targets:
  - select: {kind: Certificate, name: operator-metrics}
    fieldPaths: [spec.dnsNames.*]
    options: {delimiter: ".", index: 0}
- source: {kind: Service, name: operator-metrics, fieldPath: metadata.namespace}
  targets:
  - select: {kind: Certificate, name: operator-metrics}
    fieldPaths: [spec.dnsNames.*]
    options: {delimiter: ".", index: 1}
# The issuer of each certificate.
- source: {kind: Issuer, name: operator-selfsigned, fieldPath: metadata.name}
  targets:
  - select: {kind: Certificate, name: operator-ca}
    fieldPaths: [spec.issuerRef.name]
  - select: {kind: Certificate, name: operator-metrics}
    fieldPaths: [spec.issuerRef.name]
- source: {kind: Issuer, name: operator-ca, fieldPath: metadata.name}
  targets:
  - select: {kind: Certificate, name: operator-webhook}
    fieldPaths: [spec.issuerRef.name]
# The certificate whose CA cert-manager injects into the webhook configurations.
- source: {kind: Certificate, name: operator-webhook, fieldPath: metadata.namespace}
  targets:
  - select: {kind: MutatingWebhookConfiguration}
    fieldPaths: ["metadata.annotations.[cert-manager.io/inject-ca-from]"]
    options: {delimiter: /, index: 0}
  - select: {kind: ValidatingWebhookConfiguration}
    fieldPaths: ["metadata.annotations.[cert-manager.io/inject-ca-from]"]
    options: {delimiter: /, index: 0}
- source: {kind: Certificate, name: operator-webhook, fieldPath: metadata.name}
  targets:
  - select: {kind: MutatingWebhookConfiguration}
    fieldPaths: ["metadata.annotations.[cert-manager.io/inject-ca-from]"]
    options: {delimiter: /, index: 1}
  - select: {kind: ValidatingWebhookConfiguration}
    fieldPaths: ["metadata.annotations.[cert-manager.io/inject-ca-from]"]
    options: {delimiter: /, index: 1}

# An operator for some namespaces, here for shop and till: it can read and change nothing in others. Several such
# operators may run side by side, each in a namespace of its own and none with a namespace of another; an operator for
# all namespaces (config/default) must be the only one. See docs/install.md.
#
# For your own, copy this folder within config and change:
# - here, the names of the namespaces to work in, in three places;
# - in watched.yaml, a RoleBinding for each of them;
# - in operator/kustomization.yaml and watched.yaml, the operator's own namespace.
#
# The CRDs are not part of it, since they are the same for all operators: install config/crd once.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
- operator
- watched.yaml
patches:
- target: {kind: Deployment}
  patch: |-
    - op: add
      path: /spec/template/spec/containers/0/env/-
      value: {name: WATCH_NAMESPACE, value: "shop,till"}
- target: {group: admissionregistration.k8s.io, kind: (Mutating|Validating)WebhookConfiguration}
  patch: |-
    - op: add
      path: /webhooks/0/namespaceSelector
      value: {matchExpressions: [{key: kubernetes.io/metadata.name, operator: In, values: [shop, till]}]}
- target: {group: admissionregistration.k8s.io, kind: ValidatingWebhookConfiguration}
  patch: |-
    - {op: copy, from: /webhooks/0/namespaceSelector, path: /webhooks/1/namespaceSelector}
    - {op: copy, from: /webhooks/0/namespaceSelector, path: /webhooks/2/namespaceSelector}
- target: {group: admissionregistration.k8s.io, kind: ValidatingAdmissionPolicyBinding}
  patch: |-
    - op: add
      path: /spec/matchResources
      value: {namespaceSelector: {matchExpressions: [{key: kubernetes.io/metadata.name, operator: In, values: [shop, till]}]}}

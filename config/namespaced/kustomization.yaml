# An operator for selected namespaces, here shop and till, with no access to others. Several such operators can run
# side by side, each in its own namespace, if their watched namespaces do not overlap. An operator for all namespaces
# (config/default) must be the only one. See docs/topics/installation.md.
#
# To adapt it, copy this folder within config and change:
# - here, the watched namespaces, in three places;
# - in watched.yaml, the RoleBinding for each of them;
# - in operator/kustomization.yaml and watched.yaml, the operator's own namespace.
#
# The CRDs are shared by all operators and not included: install config/crd once.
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
- target: {group: admissionregistration.k8s.io, kind: MutatingWebhookConfiguration}
  patch: |-
    - {op: copy, from: /webhooks/0/namespaceSelector, path: /webhooks/1/namespaceSelector}
- target: {group: admissionregistration.k8s.io, kind: ValidatingWebhookConfiguration}
  patch: |-
    - {op: copy, from: /webhooks/0/namespaceSelector, path: /webhooks/1/namespaceSelector}
    - {op: copy, from: /webhooks/0/namespaceSelector, path: /webhooks/2/namespaceSelector}
    - {op: copy, from: /webhooks/0/namespaceSelector, path: /webhooks/3/namespaceSelector}
    - {op: copy, from: /webhooks/0/namespaceSelector, path: /webhooks/4/namespaceSelector}
    - {op: copy, from: /webhooks/0/namespaceSelector, path: /webhooks/5/namespaceSelector}
    - {op: copy, from: /webhooks/0/namespaceSelector, path: /webhooks/6/namespaceSelector}
    - {op: copy, from: /webhooks/0/namespaceSelector, path: /webhooks/7/namespaceSelector}
    - {op: copy, from: /webhooks/0/namespaceSelector, path: /webhooks/8/namespaceSelector}
- target: {group: admissionregistration.k8s.io, kind: ValidatingAdmissionPolicyBinding}
  patch: |-
    - op: add
      path: /spec/matchResources
      value: {namespaceSelector: {matchExpressions: [{key: kubernetes.io/metadata.name, operator: In, values: [shop, till]}]}}

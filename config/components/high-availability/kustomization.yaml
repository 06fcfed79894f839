# Two operator replicas. That is the default; this component matters only for an overlay that runs one.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
- target: {kind: Deployment, labelSelector: app.kubernetes.io/component=operator}
  patch: |-
    - op: replace
      path: /spec/replicas
      value: 2

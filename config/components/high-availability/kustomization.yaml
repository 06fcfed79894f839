# Two operator replicas. The standby keeps its caches warm and takes over within seconds. Both serve admission
# requests, so specs can be changed while one restarts or its node is drained.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
- disruption_budget.yaml
patches:
- target: {kind: Deployment, labelSelector: app.kubernetes.io/component=operator}
  patch: |-
    - op: replace
      path: /spec/replicas
      value: 2
    - op: add
      path: /spec/template/spec/topologySpreadConstraints
      value:
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels:
            app.kubernetes.io/name: cnmsql
            app.kubernetes.io/component: operator
replacements:
- source: {kind: Deployment, fieldPath: metadata.namespace}
  targets:
  - select: {kind: PodDisruptionBudget}
    fieldPaths: [metadata.namespace]

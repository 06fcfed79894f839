apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
- namespace.yaml
- operator.yaml
- disruption_budget.yaml
- metrics_service.yaml
# Change the image here (or with `kustomize edit set image`), nowhere else.
images:
- name: operator
  newName: cnmsql/operator
  newTag: dev
# The operator puts its own image into every Pod for the instance manager, so OPERATOR_IMAGE must match.
replacements:
- source:
    kind: Deployment
    name: operator
    fieldPath: spec.template.spec.containers.[name=operator].image
  targets:
  - select:
      kind: Deployment
      name: operator
    fieldPaths:
    - spec.template.spec.containers.[name=operator].env.[name=OPERATOR_IMAGE].value

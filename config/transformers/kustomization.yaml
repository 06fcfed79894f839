# Fix-ups that kustomize does not do itself, for config/operator and config/namespaced/operator. Listed under
# `transformers`, they run after namespaces and name prefixes are applied.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
- names.yaml
- cluster_scoped.yaml

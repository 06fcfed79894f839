version: 2
updates:
# Not the lab's components, which are pinned to the versions that it tests.
- package-ecosystem: gomod
  directories: [/, /e2e, /e2e/lab, /config/helm, /config/release]
  schedule:
    interval: weekly
  groups:
    kubernetes:
      patterns: [k8s.io/*, sigs.k8s.io/*]
    others:
      patterns: ["*"]
- package-ecosystem: github-actions
  directory: /
  schedule:
    interval: monthly
- package-ecosystem: docker
  directory: /
  schedule:
    interval: monthly

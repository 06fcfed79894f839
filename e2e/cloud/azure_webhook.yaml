# What Azure's workload identity webhook does to a labelled Pod, in one namespace. It needs Kubernetes 1.36. Package
# framework fills in the words after a dollar sign.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata: {name: lab-azure-identity}
spec:
  reinvocationPolicy: Never
  matchConstraints:
    namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: $NAMESPACE}}
    objectSelector: {matchLabels: {azure.workload.identity/use: "true"}}
    resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]
  mutations:
  - patchType: JSONPatch
    jsonPatch:
      expression: >-
        [
          ["AZURE_CLIENT_ID", "$CLIENT"], ["AZURE_TENANT_ID", "$TENANT"], ["AZURE_AUTHORITY_HOST", "$AUTHORITY/"],
          ["AZURE_FEDERATED_TOKEN_FILE", "/var/run/secrets/azure/tokens/token"]
        ].map(v, JSONPatch{op: "add", path: "/spec/containers/0/env/-", value: {"name": v[0], "value": v[1]}}) + [
          JSONPatch{op: "add", path: "/spec/containers/0/volumeMounts/-", value: {"name": "azure", "mountPath": "/var/run/secrets/azure/tokens"}},
          JSONPatch{op: "add", path: "/spec/volumes/-", value: {
            "name": dyn("azure"),
            "projected": dyn({"sources": [{"serviceAccountToken": {"path": "token", "audience": "$AUDIENCE"}}]})
          }}
        ]
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata: {name: lab-azure-identity}
spec: {policyName: lab-azure-identity}

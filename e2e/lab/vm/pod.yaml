# Its own ServiceAccount, so that the Pod need not wait for the default one.
apiVersion: v1
kind: ServiceAccount
metadata: {name: test}
---
apiVersion: v1
kind: Service
metadata: {name: test}
spec: {clusterIP: 10.96.0.80, selector: {app: test}, ports: [{port: 80, targetPort: 8080}]}
---
apiVersion: v1
kind: Pod
metadata: {name: test, labels: {app: test}}
spec:
  serviceAccountName: test
  securityContext: {runAsNonRoot: true, runAsUser: 1000, seccompProfile: {type: RuntimeDefault}}
  containers:
  - name: test
    image: lab.local/testapp:1
    imagePullPolicy: Never
    args: [serve]
    readinessProbe: {httpGet: {path: /readyz, port: 8080}, periodSeconds: 2, timeoutSeconds: 5}
    resources: {requests: {cpu: 100m, memory: 16Mi}, limits: {cpu: 500m, memory: 64Mi}}

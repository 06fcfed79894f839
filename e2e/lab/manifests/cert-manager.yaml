# cert-manager v1.21.2 (Apache License 2.0), from the chart in its own module, with
# this changed for a lab: one image for all components, which are told apart by
# their first argument; no leader election, since each has one replica; readiness
# asked every second; CPU requests; descriptions and Helm's labels left out.
---
apiVersion: v1
kind: Namespace
metadata: {name: cert-manager}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: challenges.acme.cert-manager.io
  labels: {app: cert-manager, app.kubernetes.io/name: cert-manager, app.kubernetes.io/instance: cert-manager, app.kubernetes.io/component: crds, app.kubernetes.io/version: v1.21.2}
spec:
  group: acme.cert-manager.io
  names:
    categories: [cert-manager, cert-manager-acme]
    kind: Challenge
    listKind: ChallengeList
    plural: challenges
    singular: challenge
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - {jsonPath: .status.state, name: State, type: string}
    - {jsonPath: .spec.dnsName, name: Domain, type: string}
    - {jsonPath: .status.reason, name: Reason, priority: 1, type: string}
    - {jsonPath: .metadata.creationTimestamp, name: Age, type: date}
    name: v1
    schema:
      openAPIV3Schema:
        properties:
          apiVersion: {type: string}
          kind: {type: string}
          metadata: {type: object}
          spec:
            properties:
              authorizationURL: {type: string}
              dnsName: {type: string}
              issuerRef:
                properties:
                  group: {type: string}
                  kind: {type: string}
                  name: {type: string}
                required: [name]
                type: object
              key: {type: string}
              solver:
                properties:
                  dns01:
                    properties:
                      acmeDNS:
                        properties:
                          accountSecretRef:
                            properties:
                              key: {type: string}
                              name: {type: string}
                            required: [name]
                            type: object
                          host: {type: string}
                        required: [accountSecretRef, host]
                        type: object
                      akamai:
                        properties:
                          accessTokenSecretRef:
                            properties:
                              key: {type: string}
                              name: {type: string}
                            required: [name]
                            type: object
                          clientSecretSecretRef:
                            properties:
                              key: {type: string}
                              name: {type: string}
                            required: [name]
                            type: object
                          clientTokenSecretRef:
                            properties:
                              key: {type: string}
                              name: {type: string}
                            required: [name]
                            type: object
                          serviceConsumerDomain: {type: string}
                        required: [accessTokenSecretRef, clientSecretSecretRef, clientTokenSecretRef, serviceConsumerDomain]
                        type: object
                      azureDNS:
                        properties:
                          clientID: {type: string}
                          clientSecretSecretRef:
                            properties:
                              key: {type: string}
                              name: {type: string}
                            required: [name]
                            type: object
                          environment:
                            enum: [AzurePublicCloud, AzureChinaCloud, AzureGermanCloud, AzureUSGovernmentCloud]
                            type: string
                          hostedZoneName: {type: string}
                          managedIdentity:
                            properties:
                              clientID: {type: string}
                              resourceID: {type: string}
                              tenantID: {type: string}
                            type: object
                          resourceGroupName: {type: string}
                          subscriptionID: {type: string}
                          tenantID: {type: string}
                          zoneType:
                            enum: [AzurePublicZone, AzurePrivateZone]
                            type: string
                        required: [resourceGroupName, subscriptionID]
                        type: object
                      cloudDNS:
                        properties:
                          hostedZoneName: {type: string}
                          project: {type: string}
                          serviceAccountSecretRef:
                            properties:
                              key: {type: string}
                              name: {type: string}
                            required: [name]
                            type: object
                        required: [project]
                        type: object
                      cloudflare:
                        properties:
                          apiKeySecretRef:
                            properties:
                              key: {type: string}
                              name: {type: string}
                            required: [name]
                            type: object
                          apiTokenSecretRef:
                            properties:
                              key: {type: string}
                              name: {type: string}
                            required: [name]
                            type: object
                          email: {type: string}
                        type: object
                      cnameStrategy:
                        enum: [None, Follow]
                        type: string
                      digitalocean:
                        properties:
                          tokenSecretRef:
                            properties:
                              key: {type: string}
                              name: {type: string}
                            required: [name]
                            type: object
                        required: [tokenSecretRef]
                        type: object
                      rfc2136:
                        properties:
                          nameserver: {type: string}
                          protocol:
                            enum: [TCP, UDP]
                            type: string
                          tsigAlgorithm: {type: string}
                          tsigKeyName: {type: string}
                          tsigSecretSecretRef:
                            properties:
                              key: {type: string}
                              name: {type: string}
                            required: [name]
                            type: object
                        required: [nameserver]
                        type: object
                      route53:
                        properties:
                          accessKeyID: {type: string}
                          accessKeyIDSecretRef:
                            properties:
                              key: {type: string}
                              name: {type: string}
                            required: [name]
                            type: object
                          auth:
                            properties:
                              kubernetes:
                                properties:
                                  serviceAccountRef:
                                    properties:
                                      audiences:
                                        items: {type: string}
                                        type: array
                                        x-kubernetes-list-type: atomic
                                      name: {type: string}
                                    required: [name]
                                    type: object
                                required: [serviceAccountRef]
                                type: object
                            required: [kubernetes]
                            type: object
                          hostedZoneID: {type: string}
                          region: {type: string}
                          role: {type: string}
                          secretAccessKeySecretRef:
                            properties:
                              key: {type: string}
                              name: {type: string}
                            required: [name]
                            type: object
                        type: object
                      webhook:
                        properties:
                          config: {x-kubernetes-preserve-unknown-fields: true}
                          groupName: {type: string}
                          solverName: {type: string}
                        required: [groupName, solverName]
                        type: object
                    type: object
                  http01:
                    properties:
                      gatewayHTTPRoute:
                        properties:
                          labels:
                            additionalProperties: {type: string}
                            type: object
                          parentRefs:
                            items:
                              properties:
                                group: {default: gateway.networking.k8s.io, maxLength: 253, pattern: '^$|^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$',
                                  type: string}
                                kind: {default: Gateway, maxLength: 63, minLength: 1, pattern: '^[a-zA-Z]([-a-zA-Z0-9]*[a-zA-Z0-9])?$', type: string}
                                name: {maxLength: 253, minLength: 1, type: string}
                                namespace: {maxLength: 63, minLength: 1, pattern: '^[a-z0-9]([-a-z0-9]*[a-z0-9])?$', type: string}
                                port: {format: int32, maximum: 65535, minimum: 1, type: integer}
                                sectionName: {maxLength: 253, minLength: 1, pattern: '^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$', type: string}
                              required: [name]
                              type: object
                            type: array
                            x-kubernetes-list-type: atomic
                          podTemplate:
                            properties:
                              metadata:
                                properties:
                                  annotations:
                                    additionalProperties: {type: string}
                                    type: object
                                  labels:
                                    additionalProperties: {type: string}
                                    type: object
                                type: object
                              spec:
                                properties:
                                  affinity:
                                    properties:
                                      nodeAffinity:
                                        properties:
                                          preferredDuringSchedulingIgnoredDuringExecution:
                                            items:
                                              properties:
                                                preference:
                                                  properties:
                                                    matchExpressions:
                                                      items:
                                                        properties:
                                                          key: {type: string}
                                                          operator: {type: string}
                                                          values:
                                                            items: {type: string}
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                        required: [key, operator]
                                                        type: object
                                                      type: array
                                                      x-kubernetes-list-type: atomic
                                                    matchFields:
                                                      items:
                                                        properties:
                                                          key: {type: string}
                                                          operator: {type: string}
                                                          values:
                                                            items: {type: string}
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                        required: [key, operator]
                                                        type: object
                                                      type: array
                                                      x-kubernetes-list-type: atomic
                                                  type: object
                                                  x-kubernetes-map-type: atomic
                                                weight: {format: int32, type: integer}
                                              required: [preference, weight]
                                              type: object
                                            type: array
                                            x-kubernetes-list-type: atomic
                                          requiredDuringSchedulingIgnoredDuringExecution:
                                            properties:
                                              nodeSelectorTerms:
                                                items:
                                                  properties:
                                                    matchExpressions:
                                                      items:
                                                        properties:
                                                          key: {type: string}
                                                          operator: {type: string}
                                                          values:
                                                            items: {type: string}
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                        required: [key, operator]
                                                        type: object
                                                      type: array
                                                      x-kubernetes-list-type: atomic
                                                    matchFields:
                                                      items:
                                                        properties:
                                                          key: {type: string}
                                                          operator: {type: string}
                                                          values:
                                                            items: {type: string}
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                        required: [key, operator]
                                                        type: object
                                                      type: array
                                                      x-kubernetes-list-type: atomic
                                                  type: object
                                                  x-kubernetes-map-type: atomic
                                                type: array
                                                x-kubernetes-list-type: atomic
                                            required: [nodeSelectorTerms]
                                            type: object
                                            x-kubernetes-map-type: atomic
                                        type: object
                                      podAffinity:
                                        properties:
                                          preferredDuringSchedulingIgnoredDuringExecution:
                                            items:
                                              properties:
                                                podAffinityTerm:
                                                  properties:
                                                    labelSelector:
                                                      properties:
                                                        matchExpressions:
                                                          items:
                                                            properties:
                                                              key: {type: string}
                                                              operator: {type: string}
                                                              values:
                                                                items: {type: string}
                                                                type: array
                                                                x-kubernetes-list-type: atomic
                                                            required: [key, operator]
                                                            type: object
                                                          type: array
                                                          x-kubernetes-list-type: atomic
                                                        matchLabels:
                                                          additionalProperties: {type: string}
                                                          type: object
                                                      type: object
                                                      x-kubernetes-map-type: atomic
                                                    matchLabelKeys:
                                                      items: {type: string}
                                                      type: array
                                                      x-kubernetes-list-type: atomic
                                                    mismatchLabelKeys:
                                                      items: {type: string}
                                                      type: array
                                                      x-kubernetes-list-type: atomic
                                                    namespaceSelector:
                                                      properties:
                                                        matchExpressions:
                                                          items:
                                                            properties:
                                                              key: {type: string}
                                                              operator: {type: string}
                                                              values:
                                                                items: {type: string}
                                                                type: array
                                                                x-kubernetes-list-type: atomic
                                                            required: [key, operator]
                                                            type: object
                                                          type: array
                                                          x-kubernetes-list-type: atomic
                                                        matchLabels:
                                                          additionalProperties: {type: string}
                                                          type: object
                                                      type: object
                                                      x-kubernetes-map-type: atomic
                                                    namespaces:
                                                      items: {type: string}
                                                      type: array
                                                      x-kubernetes-list-type: atomic
                                                    topologyKey: {type: string}
                                                  required: [topologyKey]
                                                  type: object
                                                weight: {format: int32, type: integer}
                                              required: [podAffinityTerm, weight]
                                              type: object
                                            type: array
                                            x-kubernetes-list-type: atomic
                                          requiredDuringSchedulingIgnoredDuringExecution:
                                            items:
                                              properties:
                                                labelSelector:
                                                  properties:
                                                    matchExpressions:
                                                      items:
                                                        properties:
                                                          key: {type: string}
                                                          operator: {type: string}
                                                          values:
                                                            items: {type: string}
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                        required: [key, operator]
                                                        type: object
                                                      type: array
                                                      x-kubernetes-list-type: atomic
                                                    matchLabels:
                                                      additionalProperties: {type: string}
                                                      type: object
                                                  type: object
                                                  x-kubernetes-map-type: atomic
                                                matchLabelKeys:
                                                  items: {type: string}
                                                  type: array
                                                  x-kubernetes-list-type: atomic
                                                mismatchLabelKeys:
                                                  items: {type: string}
                                                  type: array
                                                  x-kubernetes-list-type: atomic
                                                namespaceSelector:
                                                  properties:
                                                    matchExpressions:
                                                      items:
                                                        properties:
                                                          key: {type: string}
                                                          operator: {type: string}
                                                          values:
                                                            items: {type: string}
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                        required: [key, operator]
                                                        type: object
                                                      type: array
                                                      x-kubernetes-list-type: atomic
                                                    matchLabels:
                                                      additionalProperties: {type: string}
                                                      type: object
                                                  type: object
                                                  x-kubernetes-map-type: atomic
                                                namespaces:
                                                  items: {type: string}
                                                  type: array
                                                  x-kubernetes-list-type: atomic
                                                topologyKey: {type: string}
                                              required: [topologyKey]
                                              type: object
                                            type: array
                                            x-kubernetes-list-type: atomic
                                        type: object
                                      podAntiAffinity:
                                        properties:
                                          preferredDuringSchedulingIgnoredDuringExecution:
                                            items:
                                              properties:
                                                podAffinityTerm:
                                                  properties:
                                                    labelSelector:
                                                      properties:
                                                        matchExpressions:
                                                          items:
                                                            properties:
                                                              key: {type: string}
                                                              operator: {type: string}
                                                              values:
                                                                items: {type: string}
                                                                type: array
                                                                x-kubernetes-list-type: atomic
                                                            required: [key, operator]
                                                            type: object
                                                          type: array
                                                          x-kubernetes-list-type: atomic
                                                        matchLabels:
                                                          additionalProperties: {type: string}
                                                          type: object
                                                      type: object
                                                      x-kubernetes-map-type: atomic
                                                    matchLabelKeys:
                                                      items: {type: string}
                                                      type: array
                                                      x-kubernetes-list-type: atomic
                                                    mismatchLabelKeys:
                                                      items: {type: string}
                                                      type: array
                                                      x-kubernetes-list-type: atomic
                                                    namespaceSelector:
                                                      properties:
                                                        matchExpressions:
                                                          items:
                                                            properties:
                                                              key: {type: string}
                                                              operator: {type: string}
                                                              values:
                                                                items: {type: string}
                                                                type: array
                                                                x-kubernetes-list-type: atomic
                                                            required: [key, operator]
                                                            type: object
                                                          type: array
                                                          x-kubernetes-list-type: atomic
                                                        matchLabels:
                                                          additionalProperties: {type: string}
                                                          type: object
                                                      type: object
                                                      x-kubernetes-map-type: atomic
                                                    namespaces:
                                                      items: {type: string}
                                                      type: array
                                                      x-kubernetes-list-type: atomic
                                                    topologyKey: {type: string}
                                                  required: [topologyKey]
                                                  type: object
                                                weight: {format: int32, type: integer}
                                              required: [podAffinityTerm, weight]
                                              type: object
                                            type: array
                                            x-kubernetes-list-type: atomic
                                          requiredDuringSchedulingIgnoredDuringExecution:
                                            items:
                                              properties:
                                                labelSelector:
                                                  properties:
                                                    matchExpressions:
                                                      items:
                                                        properties:
                                                          key: {type: string}
                                                          operator: {type: string}
                                                          values:
                                                            items: {type: string}
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                        required: [key, operator]
                                                        type: object
                                                      type: array
                                                      x-kubernetes-list-type: atomic
                                                    matchLabels:
                                                      additionalProperties: {type: string}
                                                      type: object
                                                  type: object
                                                  x-kubernetes-map-type: atomic
                                                matchLabelKeys:
                                                  items: {type: string}
                                                  type: array
                                                  x-kubernetes-list-type: atomic
                                                mismatchLabelKeys:
                                                  items: {type: string}
                                                  type: array
                                                  x-kubernetes-list-type: atomic
                                                namespaceSelector:
                                                  properties:
                                                    matchExpressions:
                                                      items:
                                                        properties:
                                                          key: {type: string}
                                                          operator: {type: string}
                                                          values:
                                                            items: {type: string}
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                        required: [key, operator]
                                                        type: object
                                                      type: array
                                                      x-kubernetes-list-type: atomic
                                                    matchLabels:
                                                      additionalProperties: {type: string}
                                                      type: object
                                                  type: object
                                                  x-kubernetes-map-type: atomic
                                                namespaces:
                                                  items: {type: string}
                                                  type: array
                                                  x-kubernetes-list-type: atomic
                                                topologyKey: {type: string}
                                              required: [topologyKey]
                                              type: object
                                            type: array
                                            x-kubernetes-list-type: atomic
                                        type: object
                                    type: object
                                  imagePullSecrets:
                                    items:
                                      properties:
                                        name: {default: '', type: string}
                                      type: object
                                      x-kubernetes-map-type: atomic
                                    type: array
                                    x-kubernetes-list-map-keys: [name]
                                    x-kubernetes-list-type: map
                                  nodeSelector:
                                    additionalProperties: {type: string}
                                    type: object
                                  priorityClassName: {type: string}
                                  resources:
                                    properties:
                                      limits:
                                        additionalProperties:
                                          anyOf:
                                          - {type: integer}
                                          - {type: string}
                                          pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                          x-kubernetes-int-or-string: true
                                        type: object
                                      requests:
                                        additionalProperties:
                                          anyOf:
                                          - {type: integer}
                                          - {type: string}
                                          pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                          x-kubernetes-int-or-string: true
                                        type: object
                                    type: object
                                  securityContext:
                                    properties:
                                      fsGroup: {format: int64, type: integer}
                                      fsGroupChangePolicy: {type: string}
                                      runAsGroup: {format: int64, type: integer}
                                      runAsNonRoot: {type: boolean}
                                      runAsUser: {format: int64, type: integer}
                                      seLinuxOptions:
                                        properties:
                                          level: {type: string}
                                          role: {type: string}
                                          type: {type: string}
                                          user: {type: string}
                                        type: object
                                      seccompProfile:
                                        properties:
                                          localhostProfile: {type: string}
                                          type: {type: string}
                                        required: [type]
                                        type: object
                                      supplementalGroups:
                                        items: {format: int64, type: integer}
                                        type: array
                                        x-kubernetes-list-type: atomic
                                      sysctls:
                                        items:
                                          properties:
                                            name: {type: string}
                                            value: {type: string}
                                          required: [name, value]
                                          type: object
                                        type: array
                                        x-kubernetes-list-type: atomic
                                    type: object
                                  serviceAccountName: {type: string}
                                  tolerations:
                                    items:
                                      properties:
                                        effect: {type: string}
                                        key: {type: string}
                                        operator: {type: string}
                                        tolerationSeconds: {format: int64, type: integer}
                                        value: {type: string}
                                      type: object
                                    type: array
                                    x-kubernetes-list-type: atomic
                                type: object
                            type: object
                          serviceType: {type: string}
                        type: object
                      ingress:
                        properties:
                          class: {type: string}
                          ingressClassName: {type: string}
                          ingressTemplate:
                            properties:
                              metadata:
                                properties:
                                  annotations:
                                    additionalProperties: {type: string}
                                    type: object
                                  labels:
                                    additionalProperties: {type: string}
                                    type: object
                                type: object
                            type: object
                          name: {type: string}
                          podTemplate:
                            properties:
                              metadata:
                                properties:
                                  annotations:
                                    additionalProperties: {type: string}
                                    type: object
                                  labels:
                                    additionalProperties: {type: string}
                                    type: object
                                type: object
                              spec:
                                properties:
                                  affinity:
                                    properties:
                                      nodeAffinity:
                                        properties:
                                          preferredDuringSchedulingIgnoredDuringExecution:
                                            items:
                                              properties:
                                                preference:
                                                  properties:
                                                    matchExpressions:
                                                      items:
                                                        properties:
                                                          key: {type: string}
                                                          operator: {type: string}
                                                          values:
                                                            items: {type: string}
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                        required: [key, operator]
                                                        type: object
                                                      type: array
                                                      x-kubernetes-list-type: atomic
                                                    matchFields:
                                                      items:
                                                        properties:
                                                          key: {type: string}
                                                          operator: {type: string}
                                                          values:
                                                            items: {type: string}
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                        required: [key, operator]
                                                        type: object
                                                      type: array
                                                      x-kubernetes-list-type: atomic
                                                  type: object
                                                  x-kubernetes-map-type: atomic
                                                weight: {format: int32, type: integer}
                                              required: [preference, weight]
                                              type: object
                                            type: array
                                            x-kubernetes-list-type: atomic
                                          requiredDuringSchedulingIgnoredDuringExecution:
                                            properties:
                                              nodeSelectorTerms:
                                                items:
                                                  properties:
                                                    matchExpressions:
                                                      items:
                                                        properties:
                                                          key: {type: string}
                                                          operator: {type: string}
                                                          values:
                                                            items: {type: string}
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                        required: [key, operator]
                                                        type: object
                                                      type: array
                                                      x-kubernetes-list-type: atomic
                                                    matchFields:
                                                      items:
                                                        properties:
                                                          key: {type: string}
                                                          operator: {type: string}
                                                          values:
                                                            items: {type: string}
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                        required: [key, operator]
                                                        type: object
                                                      type: array
                                                      x-kubernetes-list-type: atomic
                                                  type: object
                                                  x-kubernetes-map-type: atomic
                                                type: array
                                                x-kubernetes-list-type: atomic
                                            required: [nodeSelectorTerms]
                                            type: object
                                            x-kubernetes-map-type: atomic
                                        type: object
                                      podAffinity:
                                        properties:
                                          preferredDuringSchedulingIgnoredDuringExecution:
                                            items:
                                              properties:
                                                podAffinityTerm:
                                                  properties:
                                                    labelSelector:
                                                      properties:
                                                        matchExpressions:
                                                          items:
                                                            properties:
                                                              key: {type: string}
                                                              operator: {type: string}
                                                              values:
                                                                items: {type: string}
                                                                type: array
                                                                x-kubernetes-list-type: atomic
                                                            required: [key, operator]
                                                            type: object
                                                          type: array
                                                          x-kubernetes-list-type: atomic
                                                        matchLabels:
                                                          additionalProperties: {type: string}
                                                          type: object
                                                      type: object
                                                      x-kubernetes-map-type: atomic
                                                    matchLabelKeys:
                                                      items: {type: string}
                                                      type: array
                                                      x-kubernetes-list-type: atomic
                                                    mismatchLabelKeys:
                                                      items: {type: string}
                                                      type: array
                                                      x-kubernetes-list-type: atomic
                                                    namespaceSelector:
                                                      properties:
                                                        matchExpressions:
                                                          items:
                                                            properties:
                                                              key: {type: string}
                                                              operator: {type: string}
                                                              values:
                                                                items: {type: string}
                                                                type: array
                                                                x-kubernetes-list-type: atomic
                                                            required: [key, operator]
                                                            type: object
                                                          type: array
                                                          x-kubernetes-list-type: atomic
                                                        matchLabels:
                                                          additionalProperties: {type: string}
                                                          type: object
                                                      type: object
                                                      x-kubernetes-map-type: atomic
                                                    namespaces:
                                                      items: {type: string}
                                                      type: array
                                                      x-kubernetes-list-type: atomic
                                                    topologyKey: {type: string}
                                                  required: [topologyKey]
                                                  type: object
                                                weight: {format: int32, type: integer}
                                              required: [podAffinityTerm, weight]
                                              type: object
                                            type: array
                                            x-kubernetes-list-type: atomic
                                          requiredDuringSchedulingIgnoredDuringExecution:
                                            items:
                                              properties:
                                                labelSelector:
                                                  properties:
                                                    matchExpressions:
                                                      items:
                                                        properties:
                                                          key: {type: string}
                                                          operator: {type: string}
                                                          values:
                                                            items: {type: string}
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                        required: [key, operator]
                                                        type: object
                                                      type: array
                                                      x-kubernetes-list-type: atomic
                                                    matchLabels:
                                                      additionalProperties: {type: string}
                                                      type: object
                                                  type: object
                                                  x-kubernetes-map-type: atomic
                                                matchLabelKeys:
                                                  items: {type: string}
                                                  type: array
                                                  x-kubernetes-list-type: atomic
                                                mismatchLabelKeys:
                                                  items: {type: string}
                                                  type: array
                                                  x-kubernetes-list-type: atomic
                                                namespaceSelector:
                                                  properties:
                                                    matchExpressions:
                                                      items:
                                                        properties:
                                                          key: {type: string}
                                                          operator: {type: string}
                                                          values:
                                                            items: {type: string}
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                        required: [key, operator]
                                                        type: object
                                                      type: array
                                                      x-kubernetes-list-type: atomic
                                                    matchLabels:
                                                      additionalProperties: {type: string}
                                                      type: object
                                                  type: object
                                                  x-kubernetes-map-type: atomic
                                                namespaces:
                                                  items: {type: string}
                                                  type: array
                                                  x-kubernetes-list-type: atomic
                                                topologyKey: {type: string}
                                              required: [topologyKey]
                                              type: object
                                            type: array
                                            x-kubernetes-list-type: atomic
                                        type: object
                                      podAntiAffinity:
                                        properties:
                                          preferredDuringSchedulingIgnoredDuringExecution:
                                            items:
                                              properties:
                                                podAffinityTerm:
                                                  properties:
                                                    labelSelector:
                                                      properties:
                                                        matchExpressions:
                                                          items:
                                                            properties:
                                                              key: {type: string}
                                                              operator: {type: string}
                                                              values:
                                                                items: {type: string}
                                                                type: array
                                                                x-kubernetes-list-type: atomic
                                                            required: [key, operator]
                                                            type: object
                                                          type: array
                                                          x-kubernetes-list-type: atomic
                                                        matchLabels:
                                                          additionalProperties: {type: string}
                                                          type: object
                                                      type: object
                                                      x-kubernetes-map-type: atomic
                                                    matchLabelKeys:
                                                      items: {type: string}
                                                      type: array
                                                      x-kubernetes-list-type: atomic
                                                    mismatchLabelKeys:
                                                      items: {type: string}
                                                      type: array
                                                      x-kubernetes-list-type: atomic
                                                    namespaceSelector:
                                                      properties:
                                                        matchExpressions:
                                                          items:
                                                            properties:
                                                              key: {type: string}
                                                              operator: {type: string}
                                                              values:
                                                                items: {type: string}
                                                                type: array
                                                                x-kubernetes-list-type: atomic
                                                            required: [key, operator]
                                                            type: object
                                                          type: array
                                                          x-kubernetes-list-type: atomic
                                                        matchLabels:
                                                          additionalProperties: {type: string}
                                                          type: object
                                                      type: object
                                                      x-kubernetes-map-type: atomic
                                                    namespaces:
                                                      items: {type: string}
                                                      type: array
                                                      x-kubernetes-list-type: atomic
                                                    topologyKey: {type: string}
                                                  required: [topologyKey]
                                                  type: object
                                                weight: {format: int32, type: integer}
                                              required: [podAffinityTerm, weight]
                                              type: object
                                            type: array
                                            x-kubernetes-list-type: atomic
                                          requiredDuringSchedulingIgnoredDuringExecution:
                                            items:
                                              properties:
                                                labelSelector:
                                                  properties:
                                                    matchExpressions:
                                                      items:
                                                        properties:
                                                          key: {type: string}
                                                          operator: {type: string}
                                                          values:
                                                            items: {type: string}
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                        required: [key, operator]
                                                        type: object
                                                      type: array
                                                      x-kubernetes-list-type: atomic
                                                    matchLabels:
                                                      additionalProperties: {type: string}
                                                      type: object
                                                  type: object
                                                  x-kubernetes-map-type: atomic
                                                matchLabelKeys:
                                                  items: {type: string}
                                                  type: array
                                                  x-kubernetes-list-type: atomic
                                                mismatchLabelKeys:
                                                  items: {type: string}
                                                  type: array
                                                  x-kubernetes-list-type: atomic
                                                namespaceSelector:
                                                  properties:
                                                    matchExpressions:
                                                      items:
                                                        properties:
                                                          key: {type: string}
                                                          operator: {type: string}
                                                          values:
                                                            items: {type: string}
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                        required: [key, operator]
                                                        type: object
                                                      type: array
                                                      x-kubernetes-list-type: atomic
                                                    matchLabels:
                                                      additionalProperties: {type: string}
                                                      type: object
                                                  type: object
                                                  x-kubernetes-map-type: atomic
                                                namespaces:
                                                  items: {type: string}
                                                  type: array
                                                  x-kubernetes-list-type: atomic
                                                topologyKey: {type: string}
                                              required: [topologyKey]
                                              type: object
                                            type: array
                                            x-kubernetes-list-type: atomic
                                        type: object
                                    type: object
                                  imagePullSecrets:
                                    items:
                                      properties:
                                        name: {default: '', type: string}
                                      type: object
                                      x-kubernetes-map-type: atomic
                                    type: array
                                    x-kubernetes-list-map-keys: [name]
                                    x-kubernetes-list-type: map
                                  nodeSelector:
                                    additionalProperties: {type: string}
                                    type: object
                                  priorityClassName: {type: string}
                                  resources:
                                    properties:
                                      limits:
                                        additionalProperties:
                                          anyOf:
                                          - {type: integer}
                                          - {type: string}
                                          pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                          x-kubernetes-int-or-string: true
                                        type: object
                                      requests:
                                        additionalProperties:
                                          anyOf:
                                          - {type: integer}
                                          - {type: string}
                                          pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                          x-kubernetes-int-or-string: true
                                        type: object
                                    type: object
                                  securityContext:
                                    properties:
                                      fsGroup: {format: int64, type: integer}
                                      fsGroupChangePolicy: {type: string}
                                      runAsGroup: {format: int64, type: integer}
                                      runAsNonRoot: {type: boolean}
                                      runAsUser: {format: int64, type: integer}
                                      seLinuxOptions:
                                        properties:
                                          level: {type: string}
                                          role: {type: string}
                                          type: {type: string}
                                          user: {type: string}
                                        type: object
                                      seccompProfile:
                                        properties:
                                          localhostProfile: {type: string}
                                          type: {type: string}
                                        required: [type]
                                        type: object
                                      supplementalGroups:
                                        items: {format: int64, type: integer}
                                        type: array
                                        x-kubernetes-list-type: atomic
                                      sysctls:
                                        items:
                                          properties:
                                            name: {type: string}
                                            value: {type: string}
                                          required: [name, value]
                                          type: object
                                        type: array
                                        x-kubernetes-list-type: atomic
                                    type: object
                                  serviceAccountName: {type: string}
                                  tolerations:
                                    items:
                                      properties:
                                        effect: {type: string}
                                        key: {type: string}
                                        operator: {type: string}
                                        tolerationSeconds: {format: int64, type: integer}
                                        value: {type: string}
                                      type: object
                                    type: array
                                    x-kubernetes-list-type: atomic
                                type: object
                            type: object
                          serviceType: {type: string}
                        type: object
                    type: object
                  selector:
                    properties:
                      dnsNames:
                        items: {type: string}
                        type: array
                        x-kubernetes-list-type: atomic
                      dnsZones:
                        items: {type: string}
                        type: array
                        x-kubernetes-list-type: atomic
                      matchLabels:
                        additionalProperties: {type: string}
                        type: object
                    type: object
                  waitInsteadOfSelfCheck: {type: string}
                type: object
              token: {type: string}
              type:
                enum: [HTTP-01, DNS-01]
                type: string
              url: {type: string}
              wildcard: {type: boolean}
            required: [authorizationURL, dnsName, issuerRef, key, solver, token, type, url]
            type: object
          status:
            properties:
              presented: {type: boolean}
              presentedAt: {format: date-time, type: string}
              processing: {type: boolean}
              reason: {type: string}
              state:
                enum: [valid, ready, pending, processing, invalid, expired, errored]
                type: string
            type: object
        required: [metadata, spec]
        type: object
    selectableFields:
    - {jsonPath: .spec.issuerRef.group}
    - {jsonPath: .spec.issuerRef.kind}
    - {jsonPath: .spec.issuerRef.name}
    served: true
    storage: true
    subresources:
      status: {}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: orders.acme.cert-manager.io
  labels: {app: cert-manager, app.kubernetes.io/name: cert-manager, app.kubernetes.io/instance: cert-manager, app.kubernetes.io/component: crds, app.kubernetes.io/version: v1.21.2}
spec:
  group: acme.cert-manager.io
  names:
    categories: [cert-manager, cert-manager-acme]
    kind: Order
    listKind: OrderList
    plural: orders
    singular: order
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - {jsonPath: .status.state, name: State, type: string}
    - {jsonPath: .spec.issuerRef.name, name: Issuer, priority: 1, type: string}
    - {jsonPath: .status.reason, name: Reason, priority: 1, type: string}
    - {jsonPath: .metadata.creationTimestamp, name: Age, type: date}
    name: v1
    schema:
      openAPIV3Schema:
        properties:
          apiVersion: {type: string}
          kind: {type: string}
          metadata: {type: object}
          spec:
            properties:
              commonName: {type: string}
              dnsNames:
                items: {type: string}
                type: array
                x-kubernetes-list-type: atomic
              duration: {type: string}
              ipAddresses:
                items: {type: string}
                type: array
                x-kubernetes-list-type: atomic
              issuerRef:
                properties:
                  group: {type: string}
                  kind: {type: string}
                  name: {type: string}
                required: [name]
                type: object
              profile: {type: string}
              replaces: {type: string}
              request: {format: byte, type: string}
            required: [issuerRef, request]
            type: object
          status:
            properties:
              authorizations:
                items:
                  properties:
                    challenges:
                      items:
                        properties:
                          token: {type: string}
                          type: {type: string}
                          url: {type: string}
                        required: [token, type, url]
                        type: object
                      type: array
                      x-kubernetes-list-type: atomic
                    identifier: {type: string}
                    initialState:
                      enum: [valid, ready, pending, processing, invalid, expired, errored]
                      type: string
                    url: {type: string}
                    wildcard: {type: boolean}
                  required: [url]
                  type: object
                type: array
                x-kubernetes-list-type: atomic
              certificate: {format: byte, type: string}
              failureTime: {format: date-time, type: string}
              finalizeURL: {type: string}
              reason: {type: string}
              state:
                enum: [valid, ready, pending, processing, invalid, expired, errored]
                type: string
              url: {type: string}
            type: object
        required: [metadata, spec]
        type: object
    selectableFields:
    - {jsonPath: .spec.issuerRef.group}
    - {jsonPath: .spec.issuerRef.kind}
    - {jsonPath: .spec.issuerRef.name}
    served: true
    storage: true
    subresources:
      status: {}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: certificaterequests.cert-manager.io
  labels: {app: cert-manager, app.kubernetes.io/name: cert-manager, app.kubernetes.io/instance: cert-manager, app.kubernetes.io/component: crds, app.kubernetes.io/version: v1.21.2}
spec:
  group: cert-manager.io
  names:
    categories: [cert-manager]
    kind: CertificateRequest
    listKind: CertificateRequestList
    plural: certificaterequests
    shortNames: [cr, crs]
    singular: certificaterequest
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - {jsonPath: '.status.conditions[?(@.type == "Approved")].status', name: Approved, type: string}
    - {jsonPath: '.status.conditions[?(@.type == "Denied")].status', name: Denied, type: string}
    - {jsonPath: '.status.conditions[?(@.type == "Ready")].status', name: Ready, type: string}
    - {jsonPath: .spec.issuerRef.name, name: Issuer, type: string}
    - {jsonPath: .spec.username, name: Requester, type: string}
    - {jsonPath: '.status.conditions[?(@.type == "Ready")].message', name: Status, priority: 1, type: string}
    - {jsonPath: .metadata.creationTimestamp, name: Age, type: date}
    name: v1
    schema:
      openAPIV3Schema:
        properties:
          apiVersion: {type: string}
          kind: {type: string}
          metadata: {type: object}
          spec:
            properties:
              duration: {type: string}
              extra:
                additionalProperties:
                  items: {type: string}
                  type: array
                type: object
              groups:
                items: {type: string}
                type: array
                x-kubernetes-list-type: atomic
              isCA: {type: boolean}
              issuerRef:
                properties:
                  group: {type: string}
                  kind: {type: string}
                  name: {type: string}
                required: [name]
                type: object
              request: {format: byte, type: string}
              uid: {type: string}
              usages:
                items:
                  enum: [signing, digital signature, content commitment, key encipherment, key agreement, data encipherment, cert sign, crl sign, encipher only, decipher
                      only, any, server auth, client auth, code signing, email protection, s/mime, ipsec end system, ipsec tunnel, ipsec user, timestamping, ocsp
                      signing, microsoft sgc, netscape sgc]
                  type: string
                type: array
                x-kubernetes-list-type: atomic
              username: {type: string}
            required: [issuerRef, request]
            type: object
          status:
            properties:
              ca: {format: byte, type: string}
              certificate: {format: byte, type: string}
              conditions:
                items:
                  properties:
                    lastTransitionTime: {format: date-time, type: string}
                    message: {type: string}
                    reason: {type: string}
                    status:
                      enum: ['True', 'False', Unknown]
                      type: string
                    type: {type: string}
                  required: [status, type]
                  type: object
                type: array
                x-kubernetes-list-map-keys: [type]
                x-kubernetes-list-type: map
              failureTime: {format: date-time, type: string}
            type: object
        type: object
    selectableFields:
    - {jsonPath: .spec.issuerRef.group}
    - {jsonPath: .spec.issuerRef.kind}
    - {jsonPath: .spec.issuerRef.name}
    served: true
    storage: true
    subresources:
      status: {}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: certificates.cert-manager.io
  labels: {app: cert-manager, app.kubernetes.io/name: cert-manager, app.kubernetes.io/instance: cert-manager, app.kubernetes.io/component: crds, app.kubernetes.io/version: v1.21.2}
spec:
  group: cert-manager.io
  names:
    categories: [cert-manager]
    kind: Certificate
    listKind: CertificateList
    plural: certificates
    shortNames: [cert, certs]
    singular: certificate
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - {jsonPath: '.status.conditions[?(@.type == "Ready")].status', name: Ready, type: string}
    - {jsonPath: .spec.secretName, name: Secret, type: string}
    - {jsonPath: .spec.issuerRef.name, name: Issuer, priority: 1, type: string}
    - {jsonPath: '.status.conditions[?(@.type == "Ready")].message', name: Status, priority: 1, type: string}
    - {jsonPath: .metadata.creationTimestamp, name: Age, type: date}
    name: v1
    schema:
      openAPIV3Schema:
        properties:
          apiVersion: {type: string}
          kind: {type: string}
          metadata: {type: object}
          spec:
            properties:
              additionalOutputFormats:
                items:
                  properties:
                    type:
                      enum: [DER, CombinedPEM]
                      type: string
                  required: [type]
                  type: object
                type: array
                x-kubernetes-list-type: atomic
              commonName: {type: string}
              dnsNames:
                items: {type: string}
                type: array
                x-kubernetes-list-type: atomic
              duration: {type: string}
              emailAddresses:
                items: {type: string}
                type: array
                x-kubernetes-list-type: atomic
              encodeUsagesInRequest: {type: boolean}
              ipAddresses:
                items: {type: string}
                type: array
                x-kubernetes-list-type: atomic
              isCA: {type: boolean}
              issuerRef:
                properties:
                  group: {type: string}
                  kind: {type: string}
                  name: {type: string}
                required: [name]
                type: object
              keystores:
                properties:
                  jks:
                    properties:
                      alias: {type: string}
                      create: {type: boolean}
                      password: {type: string}
                      passwordSecretRef:
                        properties:
                          key: {type: string}
                          name: {type: string}
                        required: [name]
                        type: object
                    required: [create]
                    type: object
                  pkcs12:
                    properties:
                      create: {type: boolean}
                      password: {type: string}
                      passwordSecretRef:
                        properties:
                          key: {type: string}
                          name: {type: string}
                        required: [name]
                        type: object
                      profile:
                        enum: [LegacyRC2, LegacyDES, Modern2023, Modern2026]
                        type: string
                    required: [create]
                    type: object
                type: object
              literalSubject: {type: string}
              nameConstraints:
                properties:
                  critical: {type: boolean}
                  excluded:
                    properties:
                      dnsDomains:
                        items: {type: string}
                        type: array
                        x-kubernetes-list-type: atomic
                      emailAddresses:
                        items: {type: string}
                        type: array
                        x-kubernetes-list-type: atomic
                      ipRanges:
                        items: {type: string}
                        type: array
                        x-kubernetes-list-type: atomic
                      uriDomains:
                        items: {type: string}
                        type: array
                        x-kubernetes-list-type: atomic
                    type: object
                  permitted:
                    properties:
                      dnsDomains:
                        items: {type: string}
                        type: array
                        x-kubernetes-list-type: atomic
                      emailAddresses:
                        items: {type: string}
                        type: array
                        x-kubernetes-list-type: atomic
                      ipRanges:
                        items: {type: string}
                        type: array
                        x-kubernetes-list-type: atomic
                      uriDomains:
                        items: {type: string}
                        type: array
                        x-kubernetes-list-type: atomic
                    type: object
                type: object
              otherNames:
                items:
                  properties:
                    oid: {type: string}
                    utf8Value: {type: string}
                  type: object
                type: array
                x-kubernetes-list-type: atomic
              privateKey:
                properties:
                  algorithm:
                    enum: [RSA, ECDSA, Ed25519]
                    type: string
                  encoding:
                    enum: [PKCS1, PKCS8]
                    type: string
                  rotationPolicy:
                    enum: [Never, Always]
                    type: string
                  size: {type: integer}
                type: object
              renewBefore: {type: string}
              renewBeforePercentage: {format: int32, type: integer}
              renewal:
                properties:
                  policy:
                    enum: [RenewBefore, Disabled]
                    type: string
                  windows:
                    items:
                      properties:
                        cron: {minLength: 1, type: string}
                        timezone: {minLength: 1, type: string}
                        windowDuration: {pattern: '^([0-9]+(\.[0-9]+)?(s|m|h))+$', type: string}
                      required: [cron, windowDuration]
                      type: object
                    type: array
                    x-kubernetes-list-type: atomic
                type: object
              revisionHistoryLimit: {format: int32, type: integer}
              secretName: {type: string}
              secretTemplate:
                properties:
                  annotations:
                    additionalProperties: {type: string}
                    type: object
                  labels:
                    additionalProperties: {type: string}
                    type: object
                type: object
              signatureAlgorithm:
                enum: [SHA256WithRSA, SHA384WithRSA, SHA512WithRSA, ECDSAWithSHA256, ECDSAWithSHA384, ECDSAWithSHA512, PureEd25519]
                type: string
              subject:
                properties:
                  countries:
                    items: {type: string}
                    type: array
                    x-kubernetes-list-type: atomic
                  localities:
                    items: {type: string}
                    type: array
                    x-kubernetes-list-type: atomic
                  organizationalUnits:
                    items: {type: string}
                    type: array
                    x-kubernetes-list-type: atomic
                  organizations:
                    items: {type: string}
                    type: array
                    x-kubernetes-list-type: atomic
                  postalCodes:
                    items: {type: string}
                    type: array
                    x-kubernetes-list-type: atomic
                  provinces:
                    items: {type: string}
                    type: array
                    x-kubernetes-list-type: atomic
                  serialNumber: {type: string}
                  streetAddresses:
                    items: {type: string}
                    type: array
                    x-kubernetes-list-type: atomic
                type: object
              uris:
                items: {type: string}
                type: array
                x-kubernetes-list-type: atomic
              usages:
                items:
                  enum: [signing, digital signature, content commitment, key encipherment, key agreement, data encipherment, cert sign, crl sign, encipher only, decipher
                      only, any, server auth, client auth, code signing, email protection, s/mime, ipsec end system, ipsec tunnel, ipsec user, timestamping, ocsp
                      signing, microsoft sgc, netscape sgc]
                  type: string
                type: array
                x-kubernetes-list-type: atomic
            required: [issuerRef, secretName]
            type: object
          status:
            properties:
              acme:
                properties:
                  ari:
                    properties:
                      explanationURL: {type: string}
                      lastChecked: {format: date-time, type: string}
                      lastError: {type: string}
                      nextCheck: {format: date-time, type: string}
                      suggestedWindow:
                        properties:
                          end: {format: date-time, type: string}
                          start: {format: date-time, type: string}
                        required: [end, start]
                        type: object
                    type: object
                type: object
              conditions:
                items:
                  properties:
                    lastTransitionTime: {format: date-time, type: string}
                    message: {type: string}
                    observedGeneration: {format: int64, type: integer}
                    reason: {type: string}
                    status:
                      enum: ['True', 'False', Unknown]
                      type: string
                    type: {type: string}
                  required: [status, type]
                  type: object
                type: array
                x-kubernetes-list-map-keys: [type]
                x-kubernetes-list-type: map
              failedIssuanceAttempts: {type: integer}
              lastFailureTime: {format: date-time, type: string}
              nextPrivateKeySecretName: {type: string}
              notAfter: {format: date-time, type: string}
              notBefore: {format: date-time, type: string}
              renewalTime: {format: date-time, type: string}
              revision: {type: integer}
            type: object
        type: object
    selectableFields:
    - {jsonPath: .spec.issuerRef.group}
    - {jsonPath: .spec.issuerRef.kind}
    - {jsonPath: .spec.issuerRef.name}
    served: true
    storage: true
    subresources:
      status: {}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: clusterissuers.cert-manager.io
  labels: {app: cert-manager, app.kubernetes.io/name: cert-manager, app.kubernetes.io/instance: cert-manager, app.kubernetes.io/component: crds, app.kubernetes.io/version: v1.21.2}
spec:
  group: cert-manager.io
  names:
    categories: [cert-manager]
    kind: ClusterIssuer
    listKind: ClusterIssuerList
    plural: clusterissuers
    shortNames: [ciss]
    singular: clusterissuer
  scope: Cluster
  versions:
  - additionalPrinterColumns:
    - {jsonPath: '.status.conditions[?(@.type == "Ready")].status', name: Ready, type: string}
    - {jsonPath: '.status.conditions[?(@.type == "Ready")].message', name: Status, priority: 1, type: string}
    - {jsonPath: .metadata.creationTimestamp, name: Age, type: date}
    name: v1
    schema:
      openAPIV3Schema:
        properties:
          apiVersion: {type: string}
          kind: {type: string}
          metadata: {type: object}
          spec:
            properties:
              acme:
                properties:
                  caBundle: {format: byte, type: string}
                  disableAccountKeyGeneration: {type: boolean}
                  email: {type: string}
                  enableDurationFeature: {type: boolean}
                  externalAccountBinding:
                    properties:
                      keyAlgorithm:
                        enum: [HS256, HS384, HS512]
                        type: string
                      keyID: {type: string}
                      keySecretRef:
                        properties:
                          key: {type: string}
                          name: {type: string}
                        required: [name]
                        type: object
                    required: [keyID, keySecretRef]
                    type: object
                  preferredChain: {maxLength: 64, type: string}
                  privateKeySecretRef:
                    properties:
                      key: {type: string}
                      name: {type: string}
                    required: [name]
                    type: object
                  profile: {type: string}
                  server: {type: string}
                  skipTLSVerify: {type: boolean}
                  solvers:
                    items:
                      properties:
                        dns01:
                          properties:
                            acmeDNS:
                              properties:
                                accountSecretRef:
                                  properties:
                                    key: {type: string}
                                    name: {type: string}
                                  required: [name]
                                  type: object
                                host: {type: string}
                              required: [accountSecretRef, host]
                              type: object
                            akamai:
                              properties:
                                accessTokenSecretRef:
                                  properties:
                                    key: {type: string}
                                    name: {type: string}
                                  required: [name]
                                  type: object
                                clientSecretSecretRef:
                                  properties:
                                    key: {type: string}
                                    name: {type: string}
                                  required: [name]
                                  type: object
                                clientTokenSecretRef:
                                  properties:
                                    key: {type: string}
                                    name: {type: string}
                                  required: [name]
                                  type: object
                                serviceConsumerDomain: {type: string}
                              required: [accessTokenSecretRef, clientSecretSecretRef, clientTokenSecretRef, serviceConsumerDomain]
                              type: object
                            azureDNS:
                              properties:
                                clientID: {type: string}
                                clientSecretSecretRef:
                                  properties:
                                    key: {type: string}
                                    name: {type: string}
                                  required: [name]
                                  type: object
                                environment:
                                  enum: [AzurePublicCloud, AzureChinaCloud, AzureGermanCloud, AzureUSGovernmentCloud]
                                  type: string
                                hostedZoneName: {type: string}
                                managedIdentity:
                                  properties:
                                    clientID: {type: string}
                                    resourceID: {type: string}
                                    tenantID: {type: string}
                                  type: object
                                resourceGroupName: {type: string}
                                subscriptionID: {type: string}
                                tenantID: {type: string}
                                zoneType:
                                  enum: [AzurePublicZone, AzurePrivateZone]
                                  type: string
                              required: [resourceGroupName, subscriptionID]
                              type: object
                            cloudDNS:
                              properties:
                                hostedZoneName: {type: string}
                                project: {type: string}
                                serviceAccountSecretRef:
                                  properties:
                                    key: {type: string}
                                    name: {type: string}
                                  required: [name]
                                  type: object
                              required: [project]
                              type: object
                            cloudflare:
                              properties:
                                apiKeySecretRef:
                                  properties:
                                    key: {type: string}
                                    name: {type: string}
                                  required: [name]
                                  type: object
                                apiTokenSecretRef:
                                  properties:
                                    key: {type: string}
                                    name: {type: string}
                                  required: [name]
                                  type: object
                                email: {type: string}
                              type: object
                            cnameStrategy:
                              enum: [None, Follow]
                              type: string
                            digitalocean:
                              properties:
                                tokenSecretRef:
                                  properties:
                                    key: {type: string}
                                    name: {type: string}
                                  required: [name]
                                  type: object
                              required: [tokenSecretRef]
                              type: object
                            rfc2136:
                              properties:
                                nameserver: {type: string}
                                protocol:
                                  enum: [TCP, UDP]
                                  type: string
                                tsigAlgorithm: {type: string}
                                tsigKeyName: {type: string}
                                tsigSecretSecretRef:
                                  properties:
                                    key: {type: string}
                                    name: {type: string}
                                  required: [name]
                                  type: object
                              required: [nameserver]
                              type: object
                            route53:
                              properties:
                                accessKeyID: {type: string}
                                accessKeyIDSecretRef:
                                  properties:
                                    key: {type: string}
                                    name: {type: string}
                                  required: [name]
                                  type: object
                                auth:
                                  properties:
                                    kubernetes:
                                      properties:
                                        serviceAccountRef:
                                          properties:
                                            audiences:
                                              items: {type: string}
                                              type: array
                                              x-kubernetes-list-type: atomic
                                            name: {type: string}
                                          required: [name]
                                          type: object
                                      required: [serviceAccountRef]
                                      type: object
                                  required: [kubernetes]
                                  type: object
                                hostedZoneID: {type: string}
                                region: {type: string}
                                role: {type: string}
                                secretAccessKeySecretRef:
                                  properties:
                                    key: {type: string}
                                    name: {type: string}
                                  required: [name]
                                  type: object
                              type: object
                            webhook:
                              properties:
                                config: {x-kubernetes-preserve-unknown-fields: true}
                                groupName: {type: string}
                                solverName: {type: string}
                              required: [groupName, solverName]
                              type: object
                          type: object
                        http01:
                          properties:
                            gatewayHTTPRoute:
                              properties:
                                labels:
                                  additionalProperties: {type: string}
                                  type: object
                                parentRefs:
                                  items:
                                    properties:
                                      group: {default: gateway.networking.k8s.io, maxLength: 253, pattern: '^$|^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$',
                                        type: string}
                                      kind: {default: Gateway, maxLength: 63, minLength: 1, pattern: '^[a-zA-Z]([-a-zA-Z0-9]*[a-zA-Z0-9])?$', type: string}
                                      name: {maxLength: 253, minLength: 1, type: string}
                                      namespace: {maxLength: 63, minLength: 1, pattern: '^[a-z0-9]([-a-z0-9]*[a-z0-9])?$', type: string}
                                      port: {format: int32, maximum: 65535, minimum: 1, type: integer}
                                      sectionName: {maxLength: 253, minLength: 1, pattern: '^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$', type: string}
                                    required: [name]
                                    type: object
                                  type: array
                                  x-kubernetes-list-type: atomic
                                podTemplate:
                                  properties:
                                    metadata:
                                      properties:
                                        annotations:
                                          additionalProperties: {type: string}
                                          type: object
                                        labels:
                                          additionalProperties: {type: string}
                                          type: object
                                      type: object
                                    spec:
                                      properties:
                                        affinity:
                                          properties:
                                            nodeAffinity:
                                              properties:
                                                preferredDuringSchedulingIgnoredDuringExecution:
                                                  items:
                                                    properties:
                                                      preference:
                                                        properties:
                                                          matchExpressions:
                                                            items:
                                                              properties:
                                                                key: {type: string}
                                                                operator: {type: string}
                                                                values:
                                                                  items: {type: string}
                                                                  type: array
                                                                  x-kubernetes-list-type: atomic
                                                              required: [key, operator]
                                                              type: object
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                          matchFields:
                                                            items:
                                                              properties:
                                                                key: {type: string}
                                                                operator: {type: string}
                                                                values:
                                                                  items: {type: string}
                                                                  type: array
                                                                  x-kubernetes-list-type: atomic
                                                              required: [key, operator]
                                                              type: object
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                        type: object
                                                        x-kubernetes-map-type: atomic
                                                      weight: {format: int32, type: integer}
                                                    required: [preference, weight]
                                                    type: object
                                                  type: array
                                                  x-kubernetes-list-type: atomic
                                                requiredDuringSchedulingIgnoredDuringExecution:
                                                  properties:
                                                    nodeSelectorTerms:
                                                      items:
                                                        properties:
                                                          matchExpressions:
                                                            items:
                                                              properties:
                                                                key: {type: string}
                                                                operator: {type: string}
                                                                values:
                                                                  items: {type: string}
                                                                  type: array
                                                                  x-kubernetes-list-type: atomic
                                                              required: [key, operator]
                                                              type: object
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                          matchFields:
                                                            items:
                                                              properties:
                                                                key: {type: string}
                                                                operator: {type: string}
                                                                values:
                                                                  items: {type: string}
                                                                  type: array
                                                                  x-kubernetes-list-type: atomic
                                                              required: [key, operator]
                                                              type: object
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                        type: object
                                                        x-kubernetes-map-type: atomic
                                                      type: array
                                                      x-kubernetes-list-type: atomic
                                                  required: [nodeSelectorTerms]
                                                  type: object
                                                  x-kubernetes-map-type: atomic
                                              type: object
                                            podAffinity:
                                              properties:
                                                preferredDuringSchedulingIgnoredDuringExecution:
                                                  items:
                                                    properties:
                                                      podAffinityTerm:
                                                        properties:
                                                          labelSelector:
                                                            properties:
                                                              matchExpressions:
                                                                items:
                                                                  properties:
                                                                    key: {type: string}
                                                                    operator: {type: string}
                                                                    values:
                                                                      items: {type: string}
                                                                      type: array
                                                                      x-kubernetes-list-type: atomic
                                                                  required: [key, operator]
                                                                  type: object
                                                                type: array
                                                                x-kubernetes-list-type: atomic
                                                              matchLabels:
                                                                additionalProperties: {type: string}
                                                                type: object
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                          matchLabelKeys:
                                                            items: {type: string}
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                          mismatchLabelKeys:
                                                            items: {type: string}
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                          namespaceSelector:
                                                            properties:
                                                              matchExpressions:
                                                                items:
                                                                  properties:
                                                                    key: {type: string}
                                                                    operator: {type: string}
                                                                    values:
                                                                      items: {type: string}
                                                                      type: array
                                                                      x-kubernetes-list-type: atomic
                                                                  required: [key, operator]
                                                                  type: object
                                                                type: array
                                                                x-kubernetes-list-type: atomic
                                                              matchLabels:
                                                                additionalProperties: {type: string}
                                                                type: object
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                          namespaces:
                                                            items: {type: string}
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                          topologyKey: {type: string}
                                                        required: [topologyKey]
                                                        type: object
                                                      weight: {format: int32, type: integer}
                                                    required: [podAffinityTerm, weight]
                                                    type: object
                                                  type: array
                                                  x-kubernetes-list-type: atomic
                                                requiredDuringSchedulingIgnoredDuringExecution:
                                                  items:
                                                    properties:
                                                      labelSelector:
                                                        properties:
                                                          matchExpressions:
                                                            items:
                                                              properties:
                                                                key: {type: string}
                                                                operator: {type: string}
                                                                values:
                                                                  items: {type: string}
                                                                  type: array
                                                                  x-kubernetes-list-type: atomic
                                                              required: [key, operator]
                                                              type: object
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                          matchLabels:
                                                            additionalProperties: {type: string}
                                                            type: object
                                                        type: object
                                                        x-kubernetes-map-type: atomic
                                                      matchLabelKeys:
                                                        items: {type: string}
                                                        type: array
                                                        x-kubernetes-list-type: atomic
                                                      mismatchLabelKeys:
                                                        items: {type: string}
                                                        type: array
                                                        x-kubernetes-list-type: atomic
                                                      namespaceSelector:
                                                        properties:
                                                          matchExpressions:
                                                            items:
                                                              properties:
                                                                key: {type: string}
                                                                operator: {type: string}
                                                                values:
                                                                  items: {type: string}
                                                                  type: array
                                                                  x-kubernetes-list-type: atomic
                                                              required: [key, operator]
                                                              type: object
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                          matchLabels:
                                                            additionalProperties: {type: string}
                                                            type: object
                                                        type: object
                                                        x-kubernetes-map-type: atomic
                                                      namespaces:
                                                        items: {type: string}
                                                        type: array
                                                        x-kubernetes-list-type: atomic
                                                      topologyKey: {type: string}
                                                    required: [topologyKey]
                                                    type: object
                                                  type: array
                                                  x-kubernetes-list-type: atomic
                                              type: object
                                            podAntiAffinity:
                                              properties:
                                                preferredDuringSchedulingIgnoredDuringExecution:
                                                  items:
                                                    properties:
                                                      podAffinityTerm:
                                                        properties:
                                                          labelSelector:
                                                            properties:
                                                              matchExpressions:
                                                                items:
                                                                  properties:
                                                                    key: {type: string}
                                                                    operator: {type: string}
                                                                    values:
                                                                      items: {type: string}
                                                                      type: array
                                                                      x-kubernetes-list-type: atomic
                                                                  required: [key, operator]
                                                                  type: object
                                                                type: array
                                                                x-kubernetes-list-type: atomic
                                                              matchLabels:
                                                                additionalProperties: {type: string}
                                                                type: object
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                          matchLabelKeys:
                                                            items: {type: string}
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                          mismatchLabelKeys:
                                                            items: {type: string}
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                          namespaceSelector:
                                                            properties:
                                                              matchExpressions:
                                                                items:
                                                                  properties:
                                                                    key: {type: string}
                                                                    operator: {type: string}
                                                                    values:
                                                                      items: {type: string}
                                                                      type: array
                                                                      x-kubernetes-list-type: atomic
                                                                  required: [key, operator]
                                                                  type: object
                                                                type: array
                                                                x-kubernetes-list-type: atomic
                                                              matchLabels:
                                                                additionalProperties: {type: string}
                                                                type: object
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                          namespaces:
                                                            items: {type: string}
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                          topologyKey: {type: string}
                                                        required: [topologyKey]
                                                        type: object
                                                      weight: {format: int32, type: integer}
                                                    required: [podAffinityTerm, weight]
                                                    type: object
                                                  type: array
                                                  x-kubernetes-list-type: atomic
                                                requiredDuringSchedulingIgnoredDuringExecution:
                                                  items:
                                                    properties:
                                                      labelSelector:
                                                        properties:
                                                          matchExpressions:
                                                            items:
                                                              properties:
                                                                key: {type: string}
                                                                operator: {type: string}
                                                                values:
                                                                  items: {type: string}
                                                                  type: array
                                                                  x-kubernetes-list-type: atomic
                                                              required: [key, operator]
                                                              type: object
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                          matchLabels:
                                                            additionalProperties: {type: string}
                                                            type: object
                                                        type: object
                                                        x-kubernetes-map-type: atomic
                                                      matchLabelKeys:
                                                        items: {type: string}
                                                        type: array
                                                        x-kubernetes-list-type: atomic
                                                      mismatchLabelKeys:
                                                        items: {type: string}
                                                        type: array
                                                        x-kubernetes-list-type: atomic
                                                      namespaceSelector:
                                                        properties:
                                                          matchExpressions:
                                                            items:
                                                              properties:
                                                                key: {type: string}
                                                                operator: {type: string}
                                                                values:
                                                                  items: {type: string}
                                                                  type: array
                                                                  x-kubernetes-list-type: atomic
                                                              required: [key, operator]
                                                              type: object
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                          matchLabels:
                                                            additionalProperties: {type: string}
                                                            type: object
                                                        type: object
                                                        x-kubernetes-map-type: atomic
                                                      namespaces:
                                                        items: {type: string}
                                                        type: array
                                                        x-kubernetes-list-type: atomic
                                                      topologyKey: {type: string}
                                                    required: [topologyKey]
                                                    type: object
                                                  type: array
                                                  x-kubernetes-list-type: atomic
                                              type: object
                                          type: object
                                        imagePullSecrets:
                                          items:
                                            properties:
                                              name: {default: '', type: string}
                                            type: object
                                            x-kubernetes-map-type: atomic
                                          type: array
                                          x-kubernetes-list-map-keys: [name]
                                          x-kubernetes-list-type: map
                                        nodeSelector:
                                          additionalProperties: {type: string}
                                          type: object
                                        priorityClassName: {type: string}
                                        resources:
                                          properties:
                                            limits:
                                              additionalProperties:
                                                anyOf:
                                                - {type: integer}
                                                - {type: string}
                                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                                x-kubernetes-int-or-string: true
                                              type: object
                                            requests:
                                              additionalProperties:
                                                anyOf:
                                                - {type: integer}
                                                - {type: string}
                                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                                x-kubernetes-int-or-string: true
                                              type: object
                                          type: object
                                        securityContext:
                                          properties:
                                            fsGroup: {format: int64, type: integer}
                                            fsGroupChangePolicy: {type: string}
                                            runAsGroup: {format: int64, type: integer}
                                            runAsNonRoot: {type: boolean}
                                            runAsUser: {format: int64, type: integer}
                                            seLinuxOptions:
                                              properties:
                                                level: {type: string}
                                                role: {type: string}
                                                type: {type: string}
                                                user: {type: string}
                                              type: object
                                            seccompProfile:
                                              properties:
                                                localhostProfile: {type: string}
                                                type: {type: string}
                                              required: [type]
                                              type: object
                                            supplementalGroups:
                                              items: {format: int64, type: integer}
                                              type: array
                                              x-kubernetes-list-type: atomic
                                            sysctls:
                                              items:
                                                properties:
                                                  name: {type: string}
                                                  value: {type: string}
                                                required: [name, value]
                                                type: object
                                              type: array
                                              x-kubernetes-list-type: atomic
                                          type: object
                                        serviceAccountName: {type: string}
                                        tolerations:
                                          items:
                                            properties:
                                              effect: {type: string}
                                              key: {type: string}
                                              operator: {type: string}
                                              tolerationSeconds: {format: int64, type: integer}
                                              value: {type: string}
                                            type: object
                                          type: array
                                          x-kubernetes-list-type: atomic
                                      type: object
                                  type: object
                                serviceType: {type: string}
                              type: object
                            ingress:
                              properties:
                                class: {type: string}
                                ingressClassName: {type: string}
                                ingressTemplate:
                                  properties:
                                    metadata:
                                      properties:
                                        annotations:
                                          additionalProperties: {type: string}
                                          type: object
                                        labels:
                                          additionalProperties: {type: string}
                                          type: object
                                      type: object
                                  type: object
                                name: {type: string}
                                podTemplate:
                                  properties:
                                    metadata:
                                      properties:
                                        annotations:
                                          additionalProperties: {type: string}
                                          type: object
                                        labels:
                                          additionalProperties: {type: string}
                                          type: object
                                      type: object
                                    spec:
                                      properties:
                                        affinity:
                                          properties:
                                            nodeAffinity:
                                              properties:
                                                preferredDuringSchedulingIgnoredDuringExecution:
                                                  items:
                                                    properties:
                                                      preference:
                                                        properties:
                                                          matchExpressions:
                                                            items:
                                                              properties:
                                                                key: {type: string}
                                                                operator: {type: string}
                                                                values:
                                                                  items: {type: string}
                                                                  type: array
                                                                  x-kubernetes-list-type: atomic
                                                              required: [key, operator]
                                                              type: object
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                          matchFields:
                                                            items:
                                                              properties:
                                                                key: {type: string}
                                                                operator: {type: string}
                                                                values:
                                                                  items: {type: string}
                                                                  type: array
                                                                  x-kubernetes-list-type: atomic
                                                              required: [key, operator]
                                                              type: object
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                        type: object
                                                        x-kubernetes-map-type: atomic
                                                      weight: {format: int32, type: integer}
                                                    required: [preference, weight]
                                                    type: object
                                                  type: array
                                                  x-kubernetes-list-type: atomic
                                                requiredDuringSchedulingIgnoredDuringExecution:
                                                  properties:
                                                    nodeSelectorTerms:
                                                      items:
                                                        properties:
                                                          matchExpressions:
                                                            items:
                                                              properties:
                                                                key: {type: string}
                                                                operator: {type: string}
                                                                values:
                                                                  items: {type: string}
                                                                  type: array
                                                                  x-kubernetes-list-type: atomic
                                                              required: [key, operator]
                                                              type: object
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                          matchFields:
                                                            items:
                                                              properties:
                                                                key: {type: string}
                                                                operator: {type: string}
                                                                values:
                                                                  items: {type: string}
                                                                  type: array
                                                                  x-kubernetes-list-type: atomic
                                                              required: [key, operator]
                                                              type: object
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                        type: object
                                                        x-kubernetes-map-type: atomic
                                                      type: array
                                                      x-kubernetes-list-type: atomic
                                                  required: [nodeSelectorTerms]
                                                  type: object
                                                  x-kubernetes-map-type: atomic
                                              type: object
                                            podAffinity:
                                              properties:
                                                preferredDuringSchedulingIgnoredDuringExecution:
                                                  items:
                                                    properties:
                                                      podAffinityTerm:
                                                        properties:
                                                          labelSelector:
                                                            properties:
                                                              matchExpressions:
                                                                items:
                                                                  properties:
                                                                    key: {type: string}
                                                                    operator: {type: string}
                                                                    values:
                                                                      items: {type: string}
                                                                      type: array
                                                                      x-kubernetes-list-type: atomic
                                                                  required: [key, operator]
                                                                  type: object
                                                                type: array
                                                                x-kubernetes-list-type: atomic
                                                              matchLabels:
                                                                additionalProperties: {type: string}
                                                                type: object
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                          matchLabelKeys:
                                                            items: {type: string}
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                          mismatchLabelKeys:
                                                            items: {type: string}
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                          namespaceSelector:
                                                            properties:
                                                              matchExpressions:
                                                                items:
                                                                  properties:
                                                                    key: {type: string}
                                                                    operator: {type: string}
                                                                    values:
                                                                      items: {type: string}
                                                                      type: array
                                                                      x-kubernetes-list-type: atomic
                                                                  required: [key, operator]
                                                                  type: object
                                                                type: array
                                                                x-kubernetes-list-type: atomic
                                                              matchLabels:
                                                                additionalProperties: {type: string}
                                                                type: object
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                          namespaces:
                                                            items: {type: string}
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                          topologyKey: {type: string}
                                                        required: [topologyKey]
                                                        type: object
                                                      weight: {format: int32, type: integer}
                                                    required: [podAffinityTerm, weight]
                                                    type: object
                                                  type: array
                                                  x-kubernetes-list-type: atomic
                                                requiredDuringSchedulingIgnoredDuringExecution:
                                                  items:
                                                    properties:
                                                      labelSelector:
                                                        properties:
                                                          matchExpressions:
                                                            items:
                                                              properties:
                                                                key: {type: string}
                                                                operator: {type: string}
                                                                values:
                                                                  items: {type: string}
                                                                  type: array
                                                                  x-kubernetes-list-type: atomic
                                                              required: [key, operator]
                                                              type: object
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                          matchLabels:
                                                            additionalProperties: {type: string}
                                                            type: object
                                                        type: object
                                                        x-kubernetes-map-type: atomic
                                                      matchLabelKeys:
                                                        items: {type: string}
                                                        type: array
                                                        x-kubernetes-list-type: atomic
                                                      mismatchLabelKeys:
                                                        items: {type: string}
                                                        type: array
                                                        x-kubernetes-list-type: atomic
                                                      namespaceSelector:
                                                        properties:
                                                          matchExpressions:
                                                            items:
                                                              properties:
                                                                key: {type: string}
                                                                operator: {type: string}
                                                                values:
                                                                  items: {type: string}
                                                                  type: array
                                                                  x-kubernetes-list-type: atomic
                                                              required: [key, operator]
                                                              type: object
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                          matchLabels:
                                                            additionalProperties: {type: string}
                                                            type: object
                                                        type: object
                                                        x-kubernetes-map-type: atomic
                                                      namespaces:
                                                        items: {type: string}
                                                        type: array
                                                        x-kubernetes-list-type: atomic
                                                      topologyKey: {type: string}
                                                    required: [topologyKey]
                                                    type: object
                                                  type: array
                                                  x-kubernetes-list-type: atomic
                                              type: object
                                            podAntiAffinity:
                                              properties:
                                                preferredDuringSchedulingIgnoredDuringExecution:
                                                  items:
                                                    properties:
                                                      podAffinityTerm:
                                                        properties:
                                                          labelSelector:
                                                            properties:
                                                              matchExpressions:
                                                                items:
                                                                  properties:
                                                                    key: {type: string}
                                                                    operator: {type: string}
                                                                    values:
                                                                      items: {type: string}
                                                                      type: array
                                                                      x-kubernetes-list-type: atomic
                                                                  required: [key, operator]
                                                                  type: object
                                                                type: array
                                                                x-kubernetes-list-type: atomic
                                                              matchLabels:
                                                                additionalProperties: {type: string}
                                                                type: object
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                          matchLabelKeys:
                                                            items: {type: string}
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                          mismatchLabelKeys:
                                                            items: {type: string}
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                          namespaceSelector:
                                                            properties:
                                                              matchExpressions:
                                                                items:
                                                                  properties:
                                                                    key: {type: string}
                                                                    operator: {type: string}
                                                                    values:
                                                                      items: {type: string}
                                                                      type: array
                                                                      x-kubernetes-list-type: atomic
                                                                  required: [key, operator]
                                                                  type: object
                                                                type: array
                                                                x-kubernetes-list-type: atomic
                                                              matchLabels:
                                                                additionalProperties: {type: string}
                                                                type: object
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                          namespaces:
                                                            items: {type: string}
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                          topologyKey: {type: string}
                                                        required: [topologyKey]
                                                        type: object
                                                      weight: {format: int32, type: integer}
                                                    required: [podAffinityTerm, weight]
                                                    type: object
                                                  type: array
                                                  x-kubernetes-list-type: atomic
                                                requiredDuringSchedulingIgnoredDuringExecution:
                                                  items:
                                                    properties:
                                                      labelSelector:
                                                        properties:
                                                          matchExpressions:
                                                            items:
                                                              properties:
                                                                key: {type: string}
                                                                operator: {type: string}
                                                                values:
                                                                  items: {type: string}
                                                                  type: array
                                                                  x-kubernetes-list-type: atomic
                                                              required: [key, operator]
                                                              type: object
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                          matchLabels:
                                                            additionalProperties: {type: string}
                                                            type: object
                                                        type: object
                                                        x-kubernetes-map-type: atomic
                                                      matchLabelKeys:
                                                        items: {type: string}
                                                        type: array
                                                        x-kubernetes-list-type: atomic
                                                      mismatchLabelKeys:
                                                        items: {type: string}
                                                        type: array
                                                        x-kubernetes-list-type: atomic
                                                      namespaceSelector:
                                                        properties:
                                                          matchExpressions:
                                                            items:
                                                              properties:
                                                                key: {type: string}
                                                                operator: {type: string}
                                                                values:
                                                                  items: {type: string}
                                                                  type: array
                                                                  x-kubernetes-list-type: atomic
                                                              required: [key, operator]
                                                              type: object
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                          matchLabels:
                                                            additionalProperties: {type: string}
                                                            type: object
                                                        type: object
                                                        x-kubernetes-map-type: atomic
                                                      namespaces:
                                                        items: {type: string}
                                                        type: array
                                                        x-kubernetes-list-type: atomic
                                                      topologyKey: {type: string}
                                                    required: [topologyKey]
                                                    type: object
                                                  type: array
                                                  x-kubernetes-list-type: atomic
                                              type: object
                                          type: object
                                        imagePullSecrets:
                                          items:
                                            properties:
                                              name: {default: '', type: string}
                                            type: object
                                            x-kubernetes-map-type: atomic
                                          type: array
                                          x-kubernetes-list-map-keys: [name]
                                          x-kubernetes-list-type: map
                                        nodeSelector:
                                          additionalProperties: {type: string}
                                          type: object
                                        priorityClassName: {type: string}
                                        resources:
                                          properties:
                                            limits:
                                              additionalProperties:
                                                anyOf:
                                                - {type: integer}
                                                - {type: string}
                                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                                x-kubernetes-int-or-string: true
                                              type: object
                                            requests:
                                              additionalProperties:
                                                anyOf:
                                                - {type: integer}
                                                - {type: string}
                                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                                x-kubernetes-int-or-string: true
                                              type: object
                                          type: object
                                        securityContext:
                                          properties:
                                            fsGroup: {format: int64, type: integer}
                                            fsGroupChangePolicy: {type: string}
                                            runAsGroup: {format: int64, type: integer}
                                            runAsNonRoot: {type: boolean}
                                            runAsUser: {format: int64, type: integer}
                                            seLinuxOptions:
                                              properties:
                                                level: {type: string}
                                                role: {type: string}
                                                type: {type: string}
                                                user: {type: string}
                                              type: object
                                            seccompProfile:
                                              properties:
                                                localhostProfile: {type: string}
                                                type: {type: string}
                                              required: [type]
                                              type: object
                                            supplementalGroups:
                                              items: {format: int64, type: integer}
                                              type: array
                                              x-kubernetes-list-type: atomic
                                            sysctls:
                                              items:
                                                properties:
                                                  name: {type: string}
                                                  value: {type: string}
                                                required: [name, value]
                                                type: object
                                              type: array
                                              x-kubernetes-list-type: atomic
                                          type: object
                                        serviceAccountName: {type: string}
                                        tolerations:
                                          items:
                                            properties:
                                              effect: {type: string}
                                              key: {type: string}
                                              operator: {type: string}
                                              tolerationSeconds: {format: int64, type: integer}
                                              value: {type: string}
                                            type: object
                                          type: array
                                          x-kubernetes-list-type: atomic
                                      type: object
                                  type: object
                                serviceType: {type: string}
                              type: object
                          type: object
                        selector:
                          properties:
                            dnsNames:
                              items: {type: string}
                              type: array
                              x-kubernetes-list-type: atomic
                            dnsZones:
                              items: {type: string}
                              type: array
                              x-kubernetes-list-type: atomic
                            matchLabels:
                              additionalProperties: {type: string}
                              type: object
                          type: object
                        waitInsteadOfSelfCheck: {type: string}
                      type: object
                    type: array
                    x-kubernetes-list-type: atomic
                required: [privateKeySecretRef, server]
                type: object
              ca:
                properties:
                  crlDistributionPoints:
                    items: {type: string}
                    type: array
                    x-kubernetes-list-type: atomic
                  issuingCertificateURLs:
                    items: {type: string}
                    type: array
                    x-kubernetes-list-type: atomic
                  ocspServers:
                    items: {type: string}
                    type: array
                    x-kubernetes-list-type: atomic
                  secretName: {type: string}
                required: [secretName]
                type: object
              selfSigned:
                properties:
                  crlDistributionPoints:
                    items: {type: string}
                    type: array
                    x-kubernetes-list-type: atomic
                type: object
              vault:
                properties:
                  auth:
                    properties:
                      appRole:
                        properties:
                          path: {type: string}
                          roleId: {type: string}
                          secretRef:
                            properties:
                              key: {type: string}
                              name: {type: string}
                            required: [name]
                            type: object
                        required: [path, roleId, secretRef]
                        type: object
                      aws:
                        properties:
                          iamRoleArn: {type: string}
                          mountPath: {type: string}
                          region: {type: string}
                          role: {minLength: 1, type: string}
                          serviceAccountRef:
                            properties:
                              audiences:
                                items: {type: string}
                                type: array
                                x-kubernetes-list-type: atomic
                              name: {type: string}
                            required: [name]
                            type: object
                          vaultHeaderValue: {type: string}
                        required: [role]
                        type: object
                      clientCertificate:
                        properties:
                          mountPath: {type: string}
                          name: {type: string}
                          secretName: {type: string}
                        type: object
                      kubernetes:
                        properties:
                          mountPath: {type: string}
                          role: {type: string}
                          secretRef:
                            properties:
                              key: {type: string}
                              name: {type: string}
                            required: [name]
                            type: object
                          serviceAccountRef:
                            properties:
                              audiences:
                                items: {type: string}
                                type: array
                                x-kubernetes-list-type: atomic
                              name: {type: string}
                            required: [name]
                            type: object
                        required: [role]
                        type: object
                      tokenSecretRef:
                        properties:
                          key: {type: string}
                          name: {type: string}
                        required: [name]
                        type: object
                    type: object
                  caBundle: {format: byte, type: string}
                  caBundleSecretRef:
                    properties:
                      key: {type: string}
                      name: {type: string}
                    required: [name]
                    type: object
                  clientCertSecretRef:
                    properties:
                      key: {type: string}
                      name: {type: string}
                    required: [name]
                    type: object
                  clientKeySecretRef:
                    properties:
                      key: {type: string}
                      name: {type: string}
                    required: [name]
                    type: object
                  namespace: {type: string}
                  path: {type: string}
                  server: {type: string}
                  serverName: {type: string}
                required: [auth, path, server]
                type: object
              venafi:
                properties:
                  cloud:
                    properties:
                      apiTokenSecretRef:
                        properties:
                          key: {type: string}
                          name: {type: string}
                        required: [name]
                        type: object
                      url: {type: string}
                    required: [apiTokenSecretRef]
                    type: object
                  ngts:
                    properties:
                      credentialsRef:
                        properties:
                          name: {type: string}
                        required: [name]
                        type: object
                      tokenEndpoint: {type: string}
                      tsgID: {type: string}
                      url: {type: string}
                    required: [credentialsRef, tsgID]
                    type: object
                  tpp:
                    properties:
                      caBundle: {format: byte, type: string}
                      caBundleSecretRef:
                        properties:
                          key: {type: string}
                          name: {type: string}
                        required: [name]
                        type: object
                      credentialsRef:
                        properties:
                          name: {type: string}
                        required: [name]
                        type: object
                      url: {type: string}
                    required: [credentialsRef, url]
                    type: object
                  zone: {type: string}
                required: [zone]
                type: object
                x-kubernetes-validations:
                - {message: 'exactly one of tpp, cloud, or ngts must be configured', rule: '(has(self.tpp) ? 1 : 0) + (has(self.cloud) ? 1 : 0) + (has(self.ngts)
                    ? 1 : 0) == 1'}
            type: object
          status:
            properties:
              acme:
                properties:
                  lastPrivateKeyHash: {type: string}
                  lastRegisteredEmail: {type: string}
                  uri: {type: string}
                type: object
              conditions:
                items:
                  properties:
                    lastTransitionTime: {format: date-time, type: string}
                    message: {type: string}
                    observedGeneration: {format: int64, type: integer}
                    reason: {type: string}
                    status:
                      enum: ['True', 'False', Unknown]
                      type: string
                    type: {type: string}
                  required: [status, type]
                  type: object
                type: array
                x-kubernetes-list-map-keys: [type]
                x-kubernetes-list-type: map
            type: object
        required: [spec]
        type: object
    served: true
    storage: true
    subresources:
      status: {}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: issuers.cert-manager.io
  labels: {app: cert-manager, app.kubernetes.io/name: cert-manager, app.kubernetes.io/instance: cert-manager, app.kubernetes.io/component: crds, app.kubernetes.io/version: v1.21.2}
spec:
  group: cert-manager.io
  names:
    categories: [cert-manager]
    kind: Issuer
    listKind: IssuerList
    plural: issuers
    shortNames: [iss]
    singular: issuer
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - {jsonPath: '.status.conditions[?(@.type == "Ready")].status', name: Ready, type: string}
    - {jsonPath: '.status.conditions[?(@.type == "Ready")].message', name: Status, priority: 1, type: string}
    - {jsonPath: .metadata.creationTimestamp, name: Age, type: date}
    name: v1
    schema:
      openAPIV3Schema:
        properties:
          apiVersion: {type: string}
          kind: {type: string}
          metadata: {type: object}
          spec:
            properties:
              acme:
                properties:
                  caBundle: {format: byte, type: string}
                  disableAccountKeyGeneration: {type: boolean}
                  email: {type: string}
                  enableDurationFeature: {type: boolean}
                  externalAccountBinding:
                    properties:
                      keyAlgorithm:
                        enum: [HS256, HS384, HS512]
                        type: string
                      keyID: {type: string}
                      keySecretRef:
                        properties:
                          key: {type: string}
                          name: {type: string}
                        required: [name]
                        type: object
                    required: [keyID, keySecretRef]
                    type: object
                  preferredChain: {maxLength: 64, type: string}
                  privateKeySecretRef:
                    properties:
                      key: {type: string}
                      name: {type: string}
                    required: [name]
                    type: object
                  profile: {type: string}
                  server: {type: string}
                  skipTLSVerify: {type: boolean}
                  solvers:
                    items:
                      properties:
                        dns01:
                          properties:
                            acmeDNS:
                              properties:
                                accountSecretRef:
                                  properties:
                                    key: {type: string}
                                    name: {type: string}
                                  required: [name]
                                  type: object
                                host: {type: string}
                              required: [accountSecretRef, host]
                              type: object
                            akamai:
                              properties:
                                accessTokenSecretRef:
                                  properties:
                                    key: {type: string}
                                    name: {type: string}
                                  required: [name]
                                  type: object
                                clientSecretSecretRef:
                                  properties:
                                    key: {type: string}
                                    name: {type: string}
                                  required: [name]
                                  type: object
                                clientTokenSecretRef:
                                  properties:
                                    key: {type: string}
                                    name: {type: string}
                                  required: [name]
                                  type: object
                                serviceConsumerDomain: {type: string}
                              required: [accessTokenSecretRef, clientSecretSecretRef, clientTokenSecretRef, serviceConsumerDomain]
                              type: object
                            azureDNS:
                              properties:
                                clientID: {type: string}
                                clientSecretSecretRef:
                                  properties:
                                    key: {type: string}
                                    name: {type: string}
                                  required: [name]
                                  type: object
                                environment:
                                  enum: [AzurePublicCloud, AzureChinaCloud, AzureGermanCloud, AzureUSGovernmentCloud]
                                  type: string
                                hostedZoneName: {type: string}
                                managedIdentity:
                                  properties:
                                    clientID: {type: string}
                                    resourceID: {type: string}
                                    tenantID: {type: string}
                                  type: object
                                resourceGroupName: {type: string}
                                subscriptionID: {type: string}
                                tenantID: {type: string}
                                zoneType:
                                  enum: [AzurePublicZone, AzurePrivateZone]
                                  type: string
                              required: [resourceGroupName, subscriptionID]
                              type: object
                            cloudDNS:
                              properties:
                                hostedZoneName: {type: string}
                                project: {type: string}
                                serviceAccountSecretRef:
                                  properties:
                                    key: {type: string}
                                    name: {type: string}
                                  required: [name]
                                  type: object
                              required: [project]
                              type: object
                            cloudflare:
                              properties:
                                apiKeySecretRef:
                                  properties:
                                    key: {type: string}
                                    name: {type: string}
                                  required: [name]
                                  type: object
                                apiTokenSecretRef:
                                  properties:
                                    key: {type: string}
                                    name: {type: string}
                                  required: [name]
                                  type: object
                                email: {type: string}
                              type: object
                            cnameStrategy:
                              enum: [None, Follow]
                              type: string
                            digitalocean:
                              properties:
                                tokenSecretRef:
                                  properties:
                                    key: {type: string}
                                    name: {type: string}
                                  required: [name]
                                  type: object
                              required: [tokenSecretRef]
                              type: object
                            rfc2136:
                              properties:
                                nameserver: {type: string}
                                protocol:
                                  enum: [TCP, UDP]
                                  type: string
                                tsigAlgorithm: {type: string}
                                tsigKeyName: {type: string}
                                tsigSecretSecretRef:
                                  properties:
                                    key: {type: string}
                                    name: {type: string}
                                  required: [name]
                                  type: object
                              required: [nameserver]
                              type: object
                            route53:
                              properties:
                                accessKeyID: {type: string}
                                accessKeyIDSecretRef:
                                  properties:
                                    key: {type: string}
                                    name: {type: string}
                                  required: [name]
                                  type: object
                                auth:
                                  properties:
                                    kubernetes:
                                      properties:
                                        serviceAccountRef:
                                          properties:
                                            audiences:
                                              items: {type: string}
                                              type: array
                                              x-kubernetes-list-type: atomic
                                            name: {type: string}
                                          required: [name]
                                          type: object
                                      required: [serviceAccountRef]
                                      type: object
                                  required: [kubernetes]
                                  type: object
                                hostedZoneID: {type: string}
                                region: {type: string}
                                role: {type: string}
                                secretAccessKeySecretRef:
                                  properties:
                                    key: {type: string}
                                    name: {type: string}
                                  required: [name]
                                  type: object
                              type: object
                            webhook:
                              properties:
                                config: {x-kubernetes-preserve-unknown-fields: true}
                                groupName: {type: string}
                                solverName: {type: string}
                              required: [groupName, solverName]
                              type: object
                          type: object
                        http01:
                          properties:
                            gatewayHTTPRoute:
                              properties:
                                labels:
                                  additionalProperties: {type: string}
                                  type: object
                                parentRefs:
                                  items:
                                    properties:
                                      group: {default: gateway.networking.k8s.io, maxLength: 253, pattern: '^$|^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$',
                                        type: string}
                                      kind: {default: Gateway, maxLength: 63, minLength: 1, pattern: '^[a-zA-Z]([-a-zA-Z0-9]*[a-zA-Z0-9])?$', type: string}
                                      name: {maxLength: 253, minLength: 1, type: string}
                                      namespace: {maxLength: 63, minLength: 1, pattern: '^[a-z0-9]([-a-z0-9]*[a-z0-9])?$', type: string}
                                      port: {format: int32, maximum: 65535, minimum: 1, type: integer}
                                      sectionName: {maxLength: 253, minLength: 1, pattern: '^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$', type: string}
                                    required: [name]
                                    type: object
                                  type: array
                                  x-kubernetes-list-type: atomic
                                podTemplate:
                                  properties:
                                    metadata:
                                      properties:
                                        annotations:
                                          additionalProperties: {type: string}
                                          type: object
                                        labels:
                                          additionalProperties: {type: string}
                                          type: object
                                      type: object
                                    spec:
                                      properties:
                                        affinity:
                                          properties:
                                            nodeAffinity:
                                              properties:
                                                preferredDuringSchedulingIgnoredDuringExecution:
                                                  items:
                                                    properties:
                                                      preference:
                                                        properties:
                                                          matchExpressions:
                                                            items:
                                                              properties:
                                                                key: {type: string}
                                                                operator: {type: string}
                                                                values:
                                                                  items: {type: string}
                                                                  type: array
                                                                  x-kubernetes-list-type: atomic
                                                              required: [key, operator]
                                                              type: object
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                          matchFields:
                                                            items:
                                                              properties:
                                                                key: {type: string}
                                                                operator: {type: string}
                                                                values:
                                                                  items: {type: string}
                                                                  type: array
                                                                  x-kubernetes-list-type: atomic
                                                              required: [key, operator]
                                                              type: object
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                        type: object
                                                        x-kubernetes-map-type: atomic
                                                      weight: {format: int32, type: integer}
                                                    required: [preference, weight]
                                                    type: object
                                                  type: array
                                                  x-kubernetes-list-type: atomic
                                                requiredDuringSchedulingIgnoredDuringExecution:
                                                  properties:
                                                    nodeSelectorTerms:
                                                      items:
                                                        properties:
                                                          matchExpressions:
                                                            items:
                                                              properties:
                                                                key: {type: string}
                                                                operator: {type: string}
                                                                values:
                                                                  items: {type: string}
                                                                  type: array
                                                                  x-kubernetes-list-type: atomic
                                                              required: [key, operator]
                                                              type: object
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                          matchFields:
                                                            items:
                                                              properties:
                                                                key: {type: string}
                                                                operator: {type: string}
                                                                values:
                                                                  items: {type: string}
                                                                  type: array
                                                                  x-kubernetes-list-type: atomic
                                                              required: [key, operator]
                                                              type: object
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                        type: object
                                                        x-kubernetes-map-type: atomic
                                                      type: array
                                                      x-kubernetes-list-type: atomic
                                                  required: [nodeSelectorTerms]
                                                  type: object
                                                  x-kubernetes-map-type: atomic
                                              type: object
                                            podAffinity:
                                              properties:
                                                preferredDuringSchedulingIgnoredDuringExecution:
                                                  items:
                                                    properties:
                                                      podAffinityTerm:
                                                        properties:
                                                          labelSelector:
                                                            properties:
                                                              matchExpressions:
                                                                items:
                                                                  properties:
                                                                    key: {type: string}
                                                                    operator: {type: string}
                                                                    values:
                                                                      items: {type: string}
                                                                      type: array
                                                                      x-kubernetes-list-type: atomic
                                                                  required: [key, operator]
                                                                  type: object
                                                                type: array
                                                                x-kubernetes-list-type: atomic
                                                              matchLabels:
                                                                additionalProperties: {type: string}
                                                                type: object
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                          matchLabelKeys:
                                                            items: {type: string}
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                          mismatchLabelKeys:
                                                            items: {type: string}
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                          namespaceSelector:
                                                            properties:
                                                              matchExpressions:
                                                                items:
                                                                  properties:
                                                                    key: {type: string}
                                                                    operator: {type: string}
                                                                    values:
                                                                      items: {type: string}
                                                                      type: array
                                                                      x-kubernetes-list-type: atomic
                                                                  required: [key, operator]
                                                                  type: object
                                                                type: array
                                                                x-kubernetes-list-type: atomic
                                                              matchLabels:
                                                                additionalProperties: {type: string}
                                                                type: object
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                          namespaces:
                                                            items: {type: string}
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                          topologyKey: {type: string}
                                                        required: [topologyKey]
                                                        type: object
                                                      weight: {format: int32, type: integer}
                                                    required: [podAffinityTerm, weight]
                                                    type: object
                                                  type: array
                                                  x-kubernetes-list-type: atomic
                                                requiredDuringSchedulingIgnoredDuringExecution:
                                                  items:
                                                    properties:
                                                      labelSelector:
                                                        properties:
                                                          matchExpressions:
                                                            items:
                                                              properties:
                                                                key: {type: string}
                                                                operator: {type: string}
                                                                values:
                                                                  items: {type: string}
                                                                  type: array
                                                                  x-kubernetes-list-type: atomic
                                                              required: [key, operator]
                                                              type: object
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                          matchLabels:
                                                            additionalProperties: {type: string}
                                                            type: object
                                                        type: object
                                                        x-kubernetes-map-type: atomic
                                                      matchLabelKeys:
                                                        items: {type: string}
                                                        type: array
                                                        x-kubernetes-list-type: atomic
                                                      mismatchLabelKeys:
                                                        items: {type: string}
                                                        type: array
                                                        x-kubernetes-list-type: atomic
                                                      namespaceSelector:
                                                        properties:
                                                          matchExpressions:
                                                            items:
                                                              properties:
                                                                key: {type: string}
                                                                operator: {type: string}
                                                                values:
                                                                  items: {type: string}
                                                                  type: array
                                                                  x-kubernetes-list-type: atomic
                                                              required: [key, operator]
                                                              type: object
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                          matchLabels:
                                                            additionalProperties: {type: string}
                                                            type: object
                                                        type: object
                                                        x-kubernetes-map-type: atomic
                                                      namespaces:
                                                        items: {type: string}
                                                        type: array
                                                        x-kubernetes-list-type: atomic
                                                      topologyKey: {type: string}
                                                    required: [topologyKey]
                                                    type: object
                                                  type: array
                                                  x-kubernetes-list-type: atomic
                                              type: object
                                            podAntiAffinity:
                                              properties:
                                                preferredDuringSchedulingIgnoredDuringExecution:
                                                  items:
                                                    properties:
                                                      podAffinityTerm:
                                                        properties:
                                                          labelSelector:
                                                            properties:
                                                              matchExpressions:
                                                                items:
                                                                  properties:
                                                                    key: {type: string}
                                                                    operator: {type: string}
                                                                    values:
                                                                      items: {type: string}
                                                                      type: array
                                                                      x-kubernetes-list-type: atomic
                                                                  required: [key, operator]
                                                                  type: object
                                                                type: array
                                                                x-kubernetes-list-type: atomic
                                                              matchLabels:
                                                                additionalProperties: {type: string}
                                                                type: object
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                          matchLabelKeys:
                                                            items: {type: string}
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                          mismatchLabelKeys:
                                                            items: {type: string}
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                          namespaceSelector:
                                                            properties:
                                                              matchExpressions:
                                                                items:
                                                                  properties:
                                                                    key: {type: string}
                                                                    operator: {type: string}
                                                                    values:
                                                                      items: {type: string}
                                                                      type: array
                                                                      x-kubernetes-list-type: atomic
                                                                  required: [key, operator]
                                                                  type: object
                                                                type: array
                                                                x-kubernetes-list-type: atomic
                                                              matchLabels:
                                                                additionalProperties: {type: string}
                                                                type: object
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                          namespaces:
                                                            items: {type: string}
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                          topologyKey: {type: string}
                                                        required: [topologyKey]
                                                        type: object
                                                      weight: {format: int32, type: integer}
                                                    required: [podAffinityTerm, weight]
                                                    type: object
                                                  type: array
                                                  x-kubernetes-list-type: atomic
                                                requiredDuringSchedulingIgnoredDuringExecution:
                                                  items:
                                                    properties:
                                                      labelSelector:
                                                        properties:
                                                          matchExpressions:
                                                            items:
                                                              properties:
                                                                key: {type: string}
                                                                operator: {type: string}
                                                                values:
                                                                  items: {type: string}
                                                                  type: array
                                                                  x-kubernetes-list-type: atomic
                                                              required: [key, operator]
                                                              type: object
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                          matchLabels:
                                                            additionalProperties: {type: string}
                                                            type: object
                                                        type: object
                                                        x-kubernetes-map-type: atomic
                                                      matchLabelKeys:
                                                        items: {type: string}
                                                        type: array
                                                        x-kubernetes-list-type: atomic
                                                      mismatchLabelKeys:
                                                        items: {type: string}
                                                        type: array
                                                        x-kubernetes-list-type: atomic
                                                      namespaceSelector:
                                                        properties:
                                                          matchExpressions:
                                                            items:
                                                              properties:
                                                                key: {type: string}
                                                                operator: {type: string}
                                                                values:
                                                                  items: {type: string}
                                                                  type: array
                                                                  x-kubernetes-list-type: atomic
                                                              required: [key, operator]
                                                              type: object
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                          matchLabels:
                                                            additionalProperties: {type: string}
                                                            type: object
                                                        type: object
                                                        x-kubernetes-map-type: atomic
                                                      namespaces:
                                                        items: {type: string}
                                                        type: array
                                                        x-kubernetes-list-type: atomic
                                                      topologyKey: {type: string}
                                                    required: [topologyKey]
                                                    type: object
                                                  type: array
                                                  x-kubernetes-list-type: atomic
                                              type: object
                                          type: object
                                        imagePullSecrets:
                                          items:
                                            properties:
                                              name: {default: '', type: string}
                                            type: object
                                            x-kubernetes-map-type: atomic
                                          type: array
                                          x-kubernetes-list-map-keys: [name]
                                          x-kubernetes-list-type: map
                                        nodeSelector:
                                          additionalProperties: {type: string}
                                          type: object
                                        priorityClassName: {type: string}
                                        resources:
                                          properties:
                                            limits:
                                              additionalProperties:
                                                anyOf:
                                                - {type: integer}
                                                - {type: string}
                                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                                x-kubernetes-int-or-string: true
                                              type: object
                                            requests:
                                              additionalProperties:
                                                anyOf:
                                                - {type: integer}
                                                - {type: string}
                                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                                x-kubernetes-int-or-string: true
                                              type: object
                                          type: object
                                        securityContext:
                                          properties:
                                            fsGroup: {format: int64, type: integer}
                                            fsGroupChangePolicy: {type: string}
                                            runAsGroup: {format: int64, type: integer}
                                            runAsNonRoot: {type: boolean}
                                            runAsUser: {format: int64, type: integer}
                                            seLinuxOptions:
                                              properties:
                                                level: {type: string}
                                                role: {type: string}
                                                type: {type: string}
                                                user: {type: string}
                                              type: object
                                            seccompProfile:
                                              properties:
                                                localhostProfile: {type: string}
                                                type: {type: string}
                                              required: [type]
                                              type: object
                                            supplementalGroups:
                                              items: {format: int64, type: integer}
                                              type: array
                                              x-kubernetes-list-type: atomic
                                            sysctls:
                                              items:
                                                properties:
                                                  name: {type: string}
                                                  value: {type: string}
                                                required: [name, value]
                                                type: object
                                              type: array
                                              x-kubernetes-list-type: atomic
                                          type: object
                                        serviceAccountName: {type: string}
                                        tolerations:
                                          items:
                                            properties:
                                              effect: {type: string}
                                              key: {type: string}
                                              operator: {type: string}
                                              tolerationSeconds: {format: int64, type: integer}
                                              value: {type: string}
                                            type: object
                                          type: array
                                          x-kubernetes-list-type: atomic
                                      type: object
                                  type: object
                                serviceType: {type: string}
                              type: object
                            ingress:
                              properties:
                                class: {type: string}
                                ingressClassName: {type: string}
                                ingressTemplate:
                                  properties:
                                    metadata:
                                      properties:
                                        annotations:
                                          additionalProperties: {type: string}
                                          type: object
                                        labels:
                                          additionalProperties: {type: string}
                                          type: object
                                      type: object
                                  type: object
                                name: {type: string}
                                podTemplate:
                                  properties:
                                    metadata:
                                      properties:
                                        annotations:
                                          additionalProperties: {type: string}
                                          type: object
                                        labels:
                                          additionalProperties: {type: string}
                                          type: object
                                      type: object
                                    spec:
                                      properties:
                                        affinity:
                                          properties:
                                            nodeAffinity:
                                              properties:
                                                preferredDuringSchedulingIgnoredDuringExecution:
                                                  items:
                                                    properties:
                                                      preference:
                                                        properties:
                                                          matchExpressions:
                                                            items:
                                                              properties:
                                                                key: {type: string}
                                                                operator: {type: string}
                                                                values:
                                                                  items: {type: string}
                                                                  type: array
                                                                  x-kubernetes-list-type: atomic
                                                              required: [key, operator]
                                                              type: object
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                          matchFields:
                                                            items:
                                                              properties:
                                                                key: {type: string}
                                                                operator: {type: string}
                                                                values:
                                                                  items: {type: string}
                                                                  type: array
                                                                  x-kubernetes-list-type: atomic
                                                              required: [key, operator]
                                                              type: object
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                        type: object
                                                        x-kubernetes-map-type: atomic
                                                      weight: {format: int32, type: integer}
                                                    required: [preference, weight]
                                                    type: object
                                                  type: array
                                                  x-kubernetes-list-type: atomic
                                                requiredDuringSchedulingIgnoredDuringExecution:
                                                  properties:
                                                    nodeSelectorTerms:
                                                      items:
                                                        properties:
                                                          matchExpressions:
                                                            items:
                                                              properties:
                                                                key: {type: string}
                                                                operator: {type: string}
                                                                values:
                                                                  items: {type: string}
                                                                  type: array
                                                                  x-kubernetes-list-type: atomic
                                                              required: [key, operator]
                                                              type: object
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                          matchFields:
                                                            items:
                                                              properties:
                                                                key: {type: string}
                                                                operator: {type: string}
                                                                values:
                                                                  items: {type: string}
                                                                  type: array
                                                                  x-kubernetes-list-type: atomic
                                                              required: [key, operator]
                                                              type: object
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                        type: object
                                                        x-kubernetes-map-type: atomic
                                                      type: array
                                                      x-kubernetes-list-type: atomic
                                                  required: [nodeSelectorTerms]
                                                  type: object
                                                  x-kubernetes-map-type: atomic
                                              type: object
                                            podAffinity:
                                              properties:
                                                preferredDuringSchedulingIgnoredDuringExecution:
                                                  items:
                                                    properties:
                                                      podAffinityTerm:
                                                        properties:
                                                          labelSelector:
                                                            properties:
                                                              matchExpressions:
                                                                items:
                                                                  properties:
                                                                    key: {type: string}
                                                                    operator: {type: string}
                                                                    values:
                                                                      items: {type: string}
                                                                      type: array
                                                                      x-kubernetes-list-type: atomic
                                                                  required: [key, operator]
                                                                  type: object
                                                                type: array
                                                                x-kubernetes-list-type: atomic
                                                              matchLabels:
                                                                additionalProperties: {type: string}
                                                                type: object
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                          matchLabelKeys:
                                                            items: {type: string}
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                          mismatchLabelKeys:
                                                            items: {type: string}
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                          namespaceSelector:
                                                            properties:
                                                              matchExpressions:
                                                                items:
                                                                  properties:
                                                                    key: {type: string}
                                                                    operator: {type: string}
                                                                    values:
                                                                      items: {type: string}
                                                                      type: array
                                                                      x-kubernetes-list-type: atomic
                                                                  required: [key, operator]
                                                                  type: object
                                                                type: array
                                                                x-kubernetes-list-type: atomic
                                                              matchLabels:
                                                                additionalProperties: {type: string}
                                                                type: object
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                          namespaces:
                                                            items: {type: string}
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                          topologyKey: {type: string}
                                                        required: [topologyKey]
                                                        type: object
                                                      weight: {format: int32, type: integer}
                                                    required: [podAffinityTerm, weight]
                                                    type: object
                                                  type: array
                                                  x-kubernetes-list-type: atomic
                                                requiredDuringSchedulingIgnoredDuringExecution:
                                                  items:
                                                    properties:
                                                      labelSelector:
                                                        properties:
                                                          matchExpressions:
                                                            items:
                                                              properties:
                                                                key: {type: string}
                                                                operator: {type: string}
                                                                values:
                                                                  items: {type: string}
                                                                  type: array
                                                                  x-kubernetes-list-type: atomic
                                                              required: [key, operator]
                                                              type: object
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                          matchLabels:
                                                            additionalProperties: {type: string}
                                                            type: object
                                                        type: object
                                                        x-kubernetes-map-type: atomic
                                                      matchLabelKeys:
                                                        items: {type: string}
                                                        type: array
                                                        x-kubernetes-list-type: atomic
                                                      mismatchLabelKeys:
                                                        items: {type: string}
                                                        type: array
                                                        x-kubernetes-list-type: atomic
                                                      namespaceSelector:
                                                        properties:
                                                          matchExpressions:
                                                            items:
                                                              properties:
                                                                key: {type: string}
                                                                operator: {type: string}
                                                                values:
                                                                  items: {type: string}
                                                                  type: array
                                                                  x-kubernetes-list-type: atomic
                                                              required: [key, operator]
                                                              type: object
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                          matchLabels:
                                                            additionalProperties: {type: string}
                                                            type: object
                                                        type: object
                                                        x-kubernetes-map-type: atomic
                                                      namespaces:
                                                        items: {type: string}
                                                        type: array
                                                        x-kubernetes-list-type: atomic
                                                      topologyKey: {type: string}
                                                    required: [topologyKey]
                                                    type: object
                                                  type: array
                                                  x-kubernetes-list-type: atomic
                                              type: object
                                            podAntiAffinity:
                                              properties:
                                                preferredDuringSchedulingIgnoredDuringExecution:
                                                  items:
                                                    properties:
                                                      podAffinityTerm:
                                                        properties:
                                                          labelSelector:
                                                            properties:
                                                              matchExpressions:
                                                                items:
                                                                  properties:
                                                                    key: {type: string}
                                                                    operator: {type: string}
                                                                    values:
                                                                      items: {type: string}
                                                                      type: array
                                                                      x-kubernetes-list-type: atomic
                                                                  required: [key, operator]
                                                                  type: object
                                                                type: array
                                                                x-kubernetes-list-type: atomic
                                                              matchLabels:
                                                                additionalProperties: {type: string}
                                                                type: object
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                          matchLabelKeys:
                                                            items: {type: string}
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                          mismatchLabelKeys:
                                                            items: {type: string}
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                          namespaceSelector:
                                                            properties:
                                                              matchExpressions:
                                                                items:
                                                                  properties:
                                                                    key: {type: string}
                                                                    operator: {type: string}
                                                                    values:
                                                                      items: {type: string}
                                                                      type: array
                                                                      x-kubernetes-list-type: atomic
                                                                  required: [key, operator]
                                                                  type: object
                                                                type: array
                                                                x-kubernetes-list-type: atomic
                                                              matchLabels:
                                                                additionalProperties: {type: string}
                                                                type: object
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                          namespaces:
                                                            items: {type: string}
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                          topologyKey: {type: string}
                                                        required: [topologyKey]
                                                        type: object
                                                      weight: {format: int32, type: integer}
                                                    required: [podAffinityTerm, weight]
                                                    type: object
                                                  type: array
                                                  x-kubernetes-list-type: atomic
                                                requiredDuringSchedulingIgnoredDuringExecution:
                                                  items:
                                                    properties:
                                                      labelSelector:
                                                        properties:
                                                          matchExpressions:
                                                            items:
                                                              properties:
                                                                key: {type: string}
                                                                operator: {type: string}
                                                                values:
                                                                  items: {type: string}
                                                                  type: array
                                                                  x-kubernetes-list-type: atomic
                                                              required: [key, operator]
                                                              type: object
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                          matchLabels:
                                                            additionalProperties: {type: string}
                                                            type: object
                                                        type: object
                                                        x-kubernetes-map-type: atomic
                                                      matchLabelKeys:
                                                        items: {type: string}
                                                        type: array
                                                        x-kubernetes-list-type: atomic
                                                      mismatchLabelKeys:
                                                        items: {type: string}
                                                        type: array
                                                        x-kubernetes-list-type: atomic
                                                      namespaceSelector:
                                                        properties:
                                                          matchExpressions:
                                                            items:
                                                              properties:
                                                                key: {type: string}
                                                                operator: {type: string}
                                                                values:
                                                                  items: {type: string}
                                                                  type: array
                                                                  x-kubernetes-list-type: atomic
                                                              required: [key, operator]
                                                              type: object
                                                            type: array
                                                            x-kubernetes-list-type: atomic
                                                          matchLabels:
                                                            additionalProperties: {type: string}
                                                            type: object
                                                        type: object
                                                        x-kubernetes-map-type: atomic
                                                      namespaces:
                                                        items: {type: string}
                                                        type: array
                                                        x-kubernetes-list-type: atomic
                                                      topologyKey: {type: string}
                                                    required: [topologyKey]
                                                    type: object
                                                  type: array
                                                  x-kubernetes-list-type: atomic
                                              type: object
                                          type: object
                                        imagePullSecrets:
                                          items:
                                            properties:
                                              name: {default: '', type: string}
                                            type: object
                                            x-kubernetes-map-type: atomic
                                          type: array
                                          x-kubernetes-list-map-keys: [name]
                                          x-kubernetes-list-type: map
                                        nodeSelector:
                                          additionalProperties: {type: string}
                                          type: object
                                        priorityClassName: {type: string}
                                        resources:
                                          properties:
                                            limits:
                                              additionalProperties:
                                                anyOf:
                                                - {type: integer}
                                                - {type: string}
                                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                                x-kubernetes-int-or-string: true
                                              type: object
                                            requests:
                                              additionalProperties:
                                                anyOf:
                                                - {type: integer}
                                                - {type: string}
                                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                                x-kubernetes-int-or-string: true
                                              type: object
                                          type: object
                                        securityContext:
                                          properties:
                                            fsGroup: {format: int64, type: integer}
                                            fsGroupChangePolicy: {type: string}
                                            runAsGroup: {format: int64, type: integer}
                                            runAsNonRoot: {type: boolean}
                                            runAsUser: {format: int64, type: integer}
                                            seLinuxOptions:
                                              properties:
                                                level: {type: string}
                                                role: {type: string}
                                                type: {type: string}
                                                user: {type: string}
                                              type: object
                                            seccompProfile:
                                              properties:
                                                localhostProfile: {type: string}
                                                type: {type: string}
                                              required: [type]
                                              type: object
                                            supplementalGroups:
                                              items: {format: int64, type: integer}
                                              type: array
                                              x-kubernetes-list-type: atomic
                                            sysctls:
                                              items:
                                                properties:
                                                  name: {type: string}
                                                  value: {type: string}
                                                required: [name, value]
                                                type: object
                                              type: array
                                              x-kubernetes-list-type: atomic
                                          type: object
                                        serviceAccountName: {type: string}
                                        tolerations:
                                          items:
                                            properties:
                                              effect: {type: string}
                                              key: {type: string}
                                              operator: {type: string}
                                              tolerationSeconds: {format: int64, type: integer}
                                              value: {type: string}
                                            type: object
                                          type: array
                                          x-kubernetes-list-type: atomic
                                      type: object
                                  type: object
                                serviceType: {type: string}
                              type: object
                          type: object
                        selector:
                          properties:
                            dnsNames:
                              items: {type: string}
                              type: array
                              x-kubernetes-list-type: atomic
                            dnsZones:
                              items: {type: string}
                              type: array
                              x-kubernetes-list-type: atomic
                            matchLabels:
                              additionalProperties: {type: string}
                              type: object
                          type: object
                        waitInsteadOfSelfCheck: {type: string}
                      type: object
                    type: array
                    x-kubernetes-list-type: atomic
                required: [privateKeySecretRef, server]
                type: object
              ca:
                properties:
                  crlDistributionPoints:
                    items: {type: string}
                    type: array
                    x-kubernetes-list-type: atomic
                  issuingCertificateURLs:
                    items: {type: string}
                    type: array
                    x-kubernetes-list-type: atomic
                  ocspServers:
                    items: {type: string}
                    type: array
                    x-kubernetes-list-type: atomic
                  secretName: {type: string}
                required: [secretName]
                type: object
              selfSigned:
                properties:
                  crlDistributionPoints:
                    items: {type: string}
                    type: array
                    x-kubernetes-list-type: atomic
                type: object
              vault:
                properties:
                  auth:
                    properties:
                      appRole:
                        properties:
                          path: {type: string}
                          roleId: {type: string}
                          secretRef:
                            properties:
                              key: {type: string}
                              name: {type: string}
                            required: [name]
                            type: object
                        required: [path, roleId, secretRef]
                        type: object
                      aws:
                        properties:
                          iamRoleArn: {type: string}
                          mountPath: {type: string}
                          region: {type: string}
                          role: {minLength: 1, type: string}
                          serviceAccountRef:
                            properties:
                              audiences:
                                items: {type: string}
                                type: array
                                x-kubernetes-list-type: atomic
                              name: {type: string}
                            required: [name]
                            type: object
                          vaultHeaderValue: {type: string}
                        required: [role]
                        type: object
                      clientCertificate:
                        properties:
                          mountPath: {type: string}
                          name: {type: string}
                          secretName: {type: string}
                        type: object
                      kubernetes:
                        properties:
                          mountPath: {type: string}
                          role: {type: string}
                          secretRef:
                            properties:
                              key: {type: string}
                              name: {type: string}
                            required: [name]
                            type: object
                          serviceAccountRef:
                            properties:
                              audiences:
                                items: {type: string}
                                type: array
                                x-kubernetes-list-type: atomic
                              name: {type: string}
                            required: [name]
                            type: object
                        required: [role]
                        type: object
                      tokenSecretRef:
                        properties:
                          key: {type: string}
                          name: {type: string}
                        required: [name]
                        type: object
                    type: object
                  caBundle: {format: byte, type: string}
                  caBundleSecretRef:
                    properties:
                      key: {type: string}
                      name: {type: string}
                    required: [name]
                    type: object
                  clientCertSecretRef:
                    properties:
                      key: {type: string}
                      name: {type: string}
                    required: [name]
                    type: object
                  clientKeySecretRef:
                    properties:
                      key: {type: string}
                      name: {type: string}
                    required: [name]
                    type: object
                  namespace: {type: string}
                  path: {type: string}
                  server: {type: string}
                  serverName: {type: string}
                required: [auth, path, server]
                type: object
              venafi:
                properties:
                  cloud:
                    properties:
                      apiTokenSecretRef:
                        properties:
                          key: {type: string}
                          name: {type: string}
                        required: [name]
                        type: object
                      url: {type: string}
                    required: [apiTokenSecretRef]
                    type: object
                  ngts:
                    properties:
                      credentialsRef:
                        properties:
                          name: {type: string}
                        required: [name]
                        type: object
                      tokenEndpoint: {type: string}
                      tsgID: {type: string}
                      url: {type: string}
                    required: [credentialsRef, tsgID]
                    type: object
                  tpp:
                    properties:
                      caBundle: {format: byte, type: string}
                      caBundleSecretRef:
                        properties:
                          key: {type: string}
                          name: {type: string}
                        required: [name]
                        type: object
                      credentialsRef:
                        properties:
                          name: {type: string}
                        required: [name]
                        type: object
                      url: {type: string}
                    required: [credentialsRef, url]
                    type: object
                  zone: {type: string}
                required: [zone]
                type: object
                x-kubernetes-validations:
                - {message: 'exactly one of tpp, cloud, or ngts must be configured', rule: '(has(self.tpp) ? 1 : 0) + (has(self.cloud) ? 1 : 0) + (has(self.ngts)
                    ? 1 : 0) == 1'}
            type: object
          status:
            properties:
              acme:
                properties:
                  lastPrivateKeyHash: {type: string}
                  lastRegisteredEmail: {type: string}
                  uri: {type: string}
                type: object
              conditions:
                items:
                  properties:
                    lastTransitionTime: {format: date-time, type: string}
                    message: {type: string}
                    observedGeneration: {format: int64, type: integer}
                    reason: {type: string}
                    status:
                      enum: ['True', 'False', Unknown]
                      type: string
                    type: {type: string}
                  required: [status, type]
                  type: object
                type: array
                x-kubernetes-list-map-keys: [type]
                x-kubernetes-list-type: map
            type: object
        required: [spec]
        type: object
    served: true
    storage: true
    subresources:
      status: {}
---
apiVersion: v1
kind: ServiceAccount
automountServiceAccountToken: true
metadata:
  name: cert-manager-cainjector
  namespace: cert-manager
  labels: {app: cainjector, app.kubernetes.io/name: cainjector, app.kubernetes.io/instance: cert-manager, app.kubernetes.io/component: cainjector, app.kubernetes.io/version: v1.21.2}
---
apiVersion: v1
kind: ServiceAccount
automountServiceAccountToken: true
metadata:
  name: cert-manager
  namespace: cert-manager
  labels: {app: cert-manager, app.kubernetes.io/name: cert-manager, app.kubernetes.io/instance: cert-manager, app.kubernetes.io/component: controller, app.kubernetes.io/version: v1.21.2}
---
apiVersion: v1
kind: ServiceAccount
automountServiceAccountToken: true
metadata:
  name: cert-manager-webhook
  namespace: cert-manager
  labels: {app: webhook, app.kubernetes.io/name: webhook, app.kubernetes.io/instance: cert-manager, app.kubernetes.io/component: webhook, app.kubernetes.io/version: v1.21.2}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cert-manager-cainjector
  labels: {app: cainjector, app.kubernetes.io/name: cainjector, app.kubernetes.io/instance: cert-manager, app.kubernetes.io/component: cainjector, app.kubernetes.io/version: v1.21.2}
rules:
- apiGroups: [cert-manager.io]
  resources: [certificates]
  verbs: [get, list, watch]
- apiGroups: ['']
  resources: [secrets]
  verbs: [get, list, watch]
- apiGroups: ['']
  resources: [events]
  verbs: [get, create, update, patch]
- apiGroups: [admissionregistration.k8s.io]
  resources: [validatingwebhookconfigurations, mutatingwebhookconfigurations]
  verbs: [get, list, watch, update, patch]
- apiGroups: [apiregistration.k8s.io]
  resources: [apiservices]
  verbs: [get, list, watch, update, patch]
- apiGroups: [apiextensions.k8s.io]
  resources: [customresourcedefinitions]
  verbs: [get, list, watch, update, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cert-manager-controller-issuers
  labels: {app: cert-manager, app.kubernetes.io/name: cert-manager, app.kubernetes.io/instance: cert-manager, app.kubernetes.io/component: controller, app.kubernetes.io/version: v1.21.2}
rules:
- apiGroups: [cert-manager.io]
  resources: [issuers, issuers/status]
  verbs: [update, patch]
- apiGroups: [cert-manager.io]
  resources: [issuers]
  verbs: [get, list, watch]
- apiGroups: ['']
  resources: [secrets]
  verbs: [get, list, watch, create, update, delete]
- apiGroups: ['']
  resources: [events]
  verbs: [create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cert-manager-controller-clusterissuers
  labels: {app: cert-manager, app.kubernetes.io/name: cert-manager, app.kubernetes.io/instance: cert-manager, app.kubernetes.io/component: controller, app.kubernetes.io/version: v1.21.2}
rules:
- apiGroups: [cert-manager.io]
  resources: [clusterissuers, clusterissuers/status]
  verbs: [update, patch]
- apiGroups: [cert-manager.io]
  resources: [clusterissuers]
  verbs: [get, list, watch]
- apiGroups: ['']
  resources: [secrets]
  verbs: [get, list, watch, create, update, delete]
- apiGroups: ['']
  resources: [events]
  verbs: [create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cert-manager-controller-certificates
  labels: {app: cert-manager, app.kubernetes.io/name: cert-manager, app.kubernetes.io/instance: cert-manager, app.kubernetes.io/component: controller, app.kubernetes.io/version: v1.21.2}
rules:
- apiGroups: [cert-manager.io]
  resources: [certificates, certificates/status, certificaterequests, certificaterequests/status]
  verbs: [update, patch]
- apiGroups: [cert-manager.io]
  resources: [certificates, certificaterequests, clusterissuers, issuers]
  verbs: [get, list, watch]
- apiGroups: [cert-manager.io]
  resources: [certificates/finalizers, certificaterequests/finalizers]
  verbs: [update]
- apiGroups: [acme.cert-manager.io]
  resources: [orders]
  verbs: [create, delete, get, list, watch]
- apiGroups: ['']
  resources: [secrets]
  verbs: [get, list, watch, create, update, delete, patch]
- apiGroups: ['']
  resources: [events]
  verbs: [create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cert-manager-controller-orders
  labels: {app: cert-manager, app.kubernetes.io/name: cert-manager, app.kubernetes.io/instance: cert-manager, app.kubernetes.io/component: controller, app.kubernetes.io/version: v1.21.2}
rules:
- apiGroups: [acme.cert-manager.io]
  resources: [orders, orders/status]
  verbs: [update, patch]
- apiGroups: [acme.cert-manager.io]
  resources: [orders, challenges]
  verbs: [get, list, watch]
- apiGroups: [cert-manager.io]
  resources: [clusterissuers, issuers]
  verbs: [get, list, watch]
- apiGroups: [acme.cert-manager.io]
  resources: [challenges]
  verbs: [create, delete]
- apiGroups: [acme.cert-manager.io]
  resources: [orders/finalizers]
  verbs: [update]
- apiGroups: [cert-manager.io]
  resources: [clusterissuers/finalizers, issuers/finalizers]
  verbs: [update]
- apiGroups: ['']
  resources: [secrets]
  verbs: [get, list, watch]
- apiGroups: ['']
  resources: [events]
  verbs: [create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cert-manager-controller-challenges
  labels: {app: cert-manager, app.kubernetes.io/name: cert-manager, app.kubernetes.io/instance: cert-manager, app.kubernetes.io/component: controller, app.kubernetes.io/version: v1.21.2}
rules:
- apiGroups: [acme.cert-manager.io]
  resources: [challenges, challenges/status]
  verbs: [update, patch]
- apiGroups: [acme.cert-manager.io]
  resources: [challenges]
  verbs: [get, list, watch]
- apiGroups: [cert-manager.io]
  resources: [issuers, clusterissuers]
  verbs: [get, list, watch]
- apiGroups: ['']
  resources: [secrets]
  verbs: [get, list, watch]
- apiGroups: ['']
  resources: [events]
  verbs: [create, patch]
- apiGroups: ['']
  resources: [pods, services]
  verbs: [get, list, watch, create, delete]
- apiGroups: [networking.k8s.io]
  resources: [ingresses]
  verbs: [get, list, watch, create, delete, update]
- apiGroups: [gateway.networking.k8s.io]
  resources: [httproutes]
  verbs: [get, list, watch, create, delete, update]
- apiGroups: [route.openshift.io]
  resources: [routes/custom-host]
  verbs: [create]
- apiGroups: [acme.cert-manager.io]
  resources: [challenges/finalizers]
  verbs: [update]
- apiGroups: ['']
  resources: [secrets]
  verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cert-manager-controller-ingress-shim
  labels: {app: cert-manager, app.kubernetes.io/name: cert-manager, app.kubernetes.io/instance: cert-manager, app.kubernetes.io/component: controller, app.kubernetes.io/version: v1.21.2}
rules:
- apiGroups: [cert-manager.io]
  resources: [certificates, certificaterequests]
  verbs: [create, update, delete]
- apiGroups: [cert-manager.io]
  resources: [certificates, certificaterequests, issuers, clusterissuers]
  verbs: [get, list, watch]
- apiGroups: [networking.k8s.io]
  resources: [ingresses]
  verbs: [get, list, watch]
- apiGroups: [networking.k8s.io]
  resources: [ingresses/finalizers]
  verbs: [update]
- apiGroups: [gateway.networking.k8s.io]
  resources: [gateways, httproutes, listenersets]
  verbs: [get, list, watch]
- apiGroups: [gateway.networking.k8s.io]
  resources: [gateways/finalizers, httproutes/finalizers, listenersets/finalizers]
  verbs: [update]
- apiGroups: ['']
  resources: [events]
  verbs: [create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cert-manager-cluster-view
  labels: {app: cert-manager, app.kubernetes.io/name: cert-manager, app.kubernetes.io/instance: cert-manager, app.kubernetes.io/component: controller, app.kubernetes.io/version: v1.21.2,
    rbac.authorization.k8s.io/aggregate-to-cluster-reader: 'true'}
rules:
- apiGroups: [cert-manager.io]
  resources: [clusterissuers]
  verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cert-manager-view
  labels: {app: cert-manager, app.kubernetes.io/name: cert-manager, app.kubernetes.io/instance: cert-manager, app.kubernetes.io/component: controller, app.kubernetes.io/version: v1.21.2,
    rbac.authorization.k8s.io/aggregate-to-view: 'true', rbac.authorization.k8s.io/aggregate-to-edit: 'true', rbac.authorization.k8s.io/aggregate-to-admin: 'true',
    rbac.authorization.k8s.io/aggregate-to-cluster-reader: 'true'}
rules:
- apiGroups: [cert-manager.io]
  resources: [certificates, certificaterequests, issuers]
  verbs: [get, list, watch]
- apiGroups: [acme.cert-manager.io]
  resources: [challenges, orders]
  verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cert-manager-edit
  labels: {app: cert-manager, app.kubernetes.io/name: cert-manager, app.kubernetes.io/instance: cert-manager, app.kubernetes.io/component: controller, app.kubernetes.io/version: v1.21.2,
    rbac.authorization.k8s.io/aggregate-to-edit: 'true', rbac.authorization.k8s.io/aggregate-to-admin: 'true'}
rules:
- apiGroups: [cert-manager.io]
  resources: [certificates, certificaterequests, issuers]
  verbs: [create, delete, deletecollection, patch, update]
- apiGroups: [cert-manager.io]
  resources: [certificates/status]
  verbs: [update]
- apiGroups: [acme.cert-manager.io]
  resources: [challenges]
  verbs: [delete, deletecollection, patch, update]
- apiGroups: [acme.cert-manager.io]
  resources: [orders]
  verbs: [delete, deletecollection]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cert-manager-controller-approve:cert-manager-io
  labels: {app: cert-manager, app.kubernetes.io/name: cert-manager, app.kubernetes.io/instance: cert-manager, app.kubernetes.io/component: cert-manager, app.kubernetes.io/version: v1.21.2}
rules:
- apiGroups: [cert-manager.io]
  resources: [signers]
  verbs: [approve]
  resourceNames: [issuers.cert-manager.io/*, clusterissuers.cert-manager.io/*]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cert-manager-controller-certificatesigningrequests
  labels: {app: cert-manager, app.kubernetes.io/name: cert-manager, app.kubernetes.io/instance: cert-manager, app.kubernetes.io/component: cert-manager, app.kubernetes.io/version: v1.21.2}
rules:
- apiGroups: [certificates.k8s.io]
  resources: [certificatesigningrequests]
  verbs: [get, list, watch, update]
- apiGroups: [certificates.k8s.io]
  resources: [certificatesigningrequests/status]
  verbs: [update, patch]
- apiGroups: [certificates.k8s.io]
  resources: [signers]
  resourceNames: [issuers.cert-manager.io/*, clusterissuers.cert-manager.io/*]
  verbs: [sign]
- apiGroups: [authorization.k8s.io]
  resources: [subjectaccessreviews]
  verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cert-manager-webhook:subjectaccessreviews
  labels: {app: webhook, app.kubernetes.io/name: webhook, app.kubernetes.io/instance: cert-manager, app.kubernetes.io/component: webhook, app.kubernetes.io/version: v1.21.2}
rules:
- apiGroups: [authorization.k8s.io]
  resources: [subjectaccessreviews]
  verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: cert-manager-cainjector
  labels: {app: cainjector, app.kubernetes.io/name: cainjector, app.kubernetes.io/instance: cert-manager, app.kubernetes.io/component: cainjector, app.kubernetes.io/version: v1.21.2}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cert-manager-cainjector}
subjects:
- {name: cert-manager-cainjector, namespace: cert-manager, kind: ServiceAccount}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: cert-manager-controller-issuers
  labels: {app: cert-manager, app.kubernetes.io/name: cert-manager, app.kubernetes.io/instance: cert-manager, app.kubernetes.io/component: controller, app.kubernetes.io/version: v1.21.2}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cert-manager-controller-issuers}
subjects:
- {name: cert-manager, namespace: cert-manager, kind: ServiceAccount}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: cert-manager-controller-clusterissuers
  labels: {app: cert-manager, app.kubernetes.io/name: cert-manager, app.kubernetes.io/instance: cert-manager, app.kubernetes.io/component: controller, app.kubernetes.io/version: v1.21.2}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cert-manager-controller-clusterissuers}
subjects:
- {name: cert-manager, namespace: cert-manager, kind: ServiceAccount}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: cert-manager-controller-certificates
  labels: {app: cert-manager, app.kubernetes.io/name: cert-manager, app.kubernetes.io/instance: cert-manager, app.kubernetes.io/component: controller, app.kubernetes.io/version: v1.21.2}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cert-manager-controller-certificates}
subjects:
- {name: cert-manager, namespace: cert-manager, kind: ServiceAccount}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: cert-manager-controller-orders
  labels: {app: cert-manager, app.kubernetes.io/name: cert-manager, app.kubernetes.io/instance: cert-manager, app.kubernetes.io/component: controller, app.kubernetes.io/version: v1.21.2}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cert-manager-controller-orders}
subjects:
- {name: cert-manager, namespace: cert-manager, kind: ServiceAccount}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: cert-manager-controller-challenges
  labels: {app: cert-manager, app.kubernetes.io/name: cert-manager, app.kubernetes.io/instance: cert-manager, app.kubernetes.io/component: controller, app.kubernetes.io/version: v1.21.2}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cert-manager-controller-challenges}
subjects:
- {name: cert-manager, namespace: cert-manager, kind: ServiceAccount}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: cert-manager-controller-ingress-shim
  labels: {app: cert-manager, app.kubernetes.io/name: cert-manager, app.kubernetes.io/instance: cert-manager, app.kubernetes.io/component: controller, app.kubernetes.io/version: v1.21.2}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cert-manager-controller-ingress-shim}
subjects:
- {name: cert-manager, namespace: cert-manager, kind: ServiceAccount}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: cert-manager-controller-approve:cert-manager-io
  labels: {app: cert-manager, app.kubernetes.io/name: cert-manager, app.kubernetes.io/instance: cert-manager, app.kubernetes.io/component: cert-manager, app.kubernetes.io/version: v1.21.2}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: 'cert-manager-controller-approve:cert-manager-io'}
subjects:
- {name: cert-manager, namespace: cert-manager, kind: ServiceAccount}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: cert-manager-controller-certificatesigningrequests
  labels: {app: cert-manager, app.kubernetes.io/name: cert-manager, app.kubernetes.io/instance: cert-manager, app.kubernetes.io/component: cert-manager, app.kubernetes.io/version: v1.21.2}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cert-manager-controller-certificatesigningrequests}
subjects:
- {name: cert-manager, namespace: cert-manager, kind: ServiceAccount}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: cert-manager-webhook:subjectaccessreviews
  labels: {app: webhook, app.kubernetes.io/name: webhook, app.kubernetes.io/instance: cert-manager, app.kubernetes.io/component: webhook, app.kubernetes.io/version: v1.21.2}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: 'cert-manager-webhook:subjectaccessreviews'}
subjects:
- {kind: ServiceAccount, name: cert-manager-webhook, namespace: cert-manager}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: cert-manager-webhook:dynamic-serving
  namespace: cert-manager
  labels: {app: webhook, app.kubernetes.io/name: webhook, app.kubernetes.io/instance: cert-manager, app.kubernetes.io/component: webhook, app.kubernetes.io/version: v1.21.2}
rules:
- apiGroups: ['']
  resources: [secrets]
  resourceNames: [cert-manager-webhook-ca]
  verbs: [get, list, watch, update]
- apiGroups: ['']
  resources: [secrets]
  verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: cert-manager-webhook:dynamic-serving
  namespace: cert-manager
  labels: {app: webhook, app.kubernetes.io/name: webhook, app.kubernetes.io/instance: cert-manager, app.kubernetes.io/component: webhook, app.kubernetes.io/version: v1.21.2}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: 'cert-manager-webhook:dynamic-serving'}
subjects:
- {kind: ServiceAccount, name: cert-manager-webhook, namespace: cert-manager}
---
apiVersion: v1
kind: Service
metadata:
  name: cert-manager-webhook
  namespace: cert-manager
  labels: {app: webhook, app.kubernetes.io/name: webhook, app.kubernetes.io/instance: cert-manager, app.kubernetes.io/component: webhook, app.kubernetes.io/version: v1.21.2}
spec:
  type: ClusterIP
  ports:
  - {name: https, port: 443, protocol: TCP, targetPort: https}
  selector: {app.kubernetes.io/name: webhook, app.kubernetes.io/instance: cert-manager, app.kubernetes.io/component: webhook}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: cert-manager-cainjector
  namespace: cert-manager
  labels: {app: cainjector, app.kubernetes.io/name: cainjector, app.kubernetes.io/instance: cert-manager, app.kubernetes.io/component: cainjector, app.kubernetes.io/version: v1.21.2}
spec:
  replicas: 1
  selector:
    matchLabels: {app.kubernetes.io/name: cainjector, app.kubernetes.io/instance: cert-manager, app.kubernetes.io/component: cainjector}
  template:
    metadata:
      labels: {app: cainjector, app.kubernetes.io/name: cainjector, app.kubernetes.io/instance: cert-manager, app.kubernetes.io/component: cainjector, app.kubernetes.io/version: v1.21.2}
    spec:
      serviceAccountName: cert-manager-cainjector
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        seccompProfile: {type: RuntimeDefault}
      containers:
      - name: cert-manager-cainjector
        image: lab.local/cert-manager:1
        resources: {requests: {cpu: 10m}} # a BestEffort Pod starves on a busy host
        imagePullPolicy: Never
        args: [cainjector, --v=2, --metrics-listen-address=0]
        env:
        - name: POD_NAMESPACE
          valueFrom:
            fieldRef: {fieldPath: metadata.namespace}
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop: [ALL]
          readOnlyRootFilesystem: true
      nodeSelector: {kubernetes.io/os: linux}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: cert-manager
  namespace: cert-manager
  labels: {app: cert-manager, app.kubernetes.io/name: cert-manager, app.kubernetes.io/instance: cert-manager, app.kubernetes.io/component: controller, app.kubernetes.io/version: v1.21.2}
spec:
  replicas: 1
  selector:
    matchLabels: {app.kubernetes.io/name: cert-manager, app.kubernetes.io/instance: cert-manager, app.kubernetes.io/component: controller}
  template:
    metadata:
      labels: {app: cert-manager, app.kubernetes.io/name: cert-manager, app.kubernetes.io/instance: cert-manager, app.kubernetes.io/component: controller, app.kubernetes.io/version: v1.21.2}
    spec:
      serviceAccountName: cert-manager
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        seccompProfile: {type: RuntimeDefault}
      containers:
      - name: cert-manager-controller
        image: lab.local/cert-manager:1
        resources: {requests: {cpu: 10m}} # a BestEffort Pod starves on a busy host
        imagePullPolicy: Never
        args: [controller, --v=2, --cluster-resource-namespace=$(POD_NAMESPACE)]
        ports:
        - {containerPort: 9402, name: http-metrics, protocol: TCP}
        - {containerPort: 9403, name: http-healthz, protocol: TCP}
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop: [ALL]
          readOnlyRootFilesystem: true
        env:
        - name: POD_NAMESPACE
          valueFrom:
            fieldRef: {fieldPath: metadata.namespace}
        livenessProbe:
          httpGet: {port: http-healthz, path: /livez, scheme: HTTP}
          initialDelaySeconds: 10
          periodSeconds: 10
          timeoutSeconds: 15
          successThreshold: 1
          failureThreshold: 8
      nodeSelector: {kubernetes.io/os: linux}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: cert-manager-webhook
  namespace: cert-manager
  labels: {app: webhook, app.kubernetes.io/name: webhook, app.kubernetes.io/instance: cert-manager, app.kubernetes.io/component: webhook, app.kubernetes.io/version: v1.21.2}
spec:
  replicas: 1
  selector:
    matchLabels: {app.kubernetes.io/name: webhook, app.kubernetes.io/instance: cert-manager, app.kubernetes.io/component: webhook}
  template:
    metadata:
      labels: {app: webhook, app.kubernetes.io/name: webhook, app.kubernetes.io/instance: cert-manager, app.kubernetes.io/component: webhook, app.kubernetes.io/version: v1.21.2}
    spec:
      serviceAccountName: cert-manager-webhook
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        seccompProfile: {type: RuntimeDefault}
      containers:
      - name: cert-manager-webhook
        image: lab.local/cert-manager:1
        resources: {requests: {cpu: 10m}} # a BestEffort Pod starves on a busy host
        imagePullPolicy: Never
        args: [webhook, --v=2, --secure-port=10250, --dynamic-serving-ca-secret-namespace=$(POD_NAMESPACE), --dynamic-serving-ca-secret-name=cert-manager-webhook-ca,
          --dynamic-serving-dns-names=cert-manager-webhook, --dynamic-serving-dns-names=cert-manager-webhook.$(POD_NAMESPACE), --dynamic-serving-dns-names=cert-manager-webhook.$(POD_NAMESPACE).svc,
          --metrics-listen-address=0]
        ports:
        - {name: https, protocol: TCP, containerPort: 10250}
        - {name: healthcheck, protocol: TCP, containerPort: 6080}
        livenessProbe:
          httpGet: {path: /livez, port: healthcheck, scheme: HTTP}
          initialDelaySeconds: 60
          periodSeconds: 10
          timeoutSeconds: 1
          successThreshold: 1
          failureThreshold: 3
        readinessProbe:
          httpGet: {path: /healthz, port: healthcheck, scheme: HTTP}
          initialDelaySeconds: 0
          periodSeconds: 1
          timeoutSeconds: 1
          successThreshold: 1
          failureThreshold: 3
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop: [ALL]
          readOnlyRootFilesystem: true
        env:
        - name: POD_NAMESPACE
          valueFrom:
            fieldRef: {fieldPath: metadata.namespace}
      nodeSelector: {kubernetes.io/os: linux}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata:
  name: cert-manager-webhook
  labels: {app: webhook, app.kubernetes.io/name: webhook, app.kubernetes.io/instance: cert-manager, app.kubernetes.io/component: webhook, app.kubernetes.io/version: v1.21.2}
  annotations: {cert-manager.io/inject-ca-from-secret: cert-manager/cert-manager-webhook-ca}
webhooks:
- name: webhook.cert-manager.io
  rules:
  - apiGroups: [cert-manager.io]
    apiVersions: [v1]
    operations: [CREATE]
    resources: [certificaterequests]
  admissionReviewVersions: [v1]
  matchPolicy: Equivalent
  timeoutSeconds: 30
  failurePolicy: Fail
  sideEffects: None
  clientConfig:
    service: {name: cert-manager-webhook, namespace: cert-manager, path: /mutate}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata:
  name: cert-manager-webhook
  labels: {app: webhook, app.kubernetes.io/name: webhook, app.kubernetes.io/instance: cert-manager, app.kubernetes.io/component: webhook, app.kubernetes.io/version: v1.21.2}
  annotations: {cert-manager.io/inject-ca-from-secret: cert-manager/cert-manager-webhook-ca}
webhooks:
- name: webhook.cert-manager.io
  namespaceSelector:
    matchExpressions:
    - key: cert-manager.io/disable-validation
      operator: NotIn
      values: ['true']
  rules:
  - apiGroups: [cert-manager.io, acme.cert-manager.io]
    apiVersions: [v1]
    operations: [CREATE, UPDATE]
    resources: ['*/*']
  admissionReviewVersions: [v1]
  matchPolicy: Equivalent
  timeoutSeconds: 30
  failurePolicy: Fail
  sideEffects: None
  clientConfig:
    service: {name: cert-manager-webhook, namespace: cert-manager, path: /validate}

# Shortens the Cluster CRD that controller-gen wrote; make manifests runs this.
#
# kubectl apply stores a manifest in an annotation of at most 256 KiB. So this removes the descriptions of the fields
# inside Kubernetes' own types, and inside the status records that are the operator's working state. The types and
# validations all stay, and docs/reference/api.md describes every status field.

BEGIN {
  split("sidecars volumes pvcTemplate topologySpreadConstraints nodeAffinity podAffinity podAntiAffinity additionalPodAffinity additionalPodAntiAffinity" \
    " env envFrom podSecurityContext securityContext volumeMounts resources tolerations imagePullSecrets", names)
  for (i in names) trimmed["spec:", names[i] ":"] = 1
  split("conditions accounts autoReinit catchUp lastElection primaryTransition rollout semiSync nonAckers placements", names)
  for (i in names) trimmed["status:", names[i] ":"] = 1
}

{ indent = match($0, /[^ ]/) - 1 }
indent == 10 { part = $1 }

# The further lines of a description that is being removed.
skipping && (indent < 0 || indent > skipping) { next }
{ skipping = 0 }

root && indent >= 0 && indent <= root { root = 0 }

# The description of the field itself is ours and stays. No field inside is named "description".
root && indent > root + 2 && $1 == "description:" { skipping = indent; next }

!root && NF == 1 && ((part, $1) in trimmed) { root = indent }

# Kubernetes' five lines about the name in a reference to a Secret.
$1 == "description:" && $2 == "|-" {
  header = $0
  getline
  if ($0 ~ /^ *Name of the referent\.$/) { sub(/\|-/, "Name of the referent.", header); print header; skipping = indent; next }
  print header
}

# Server-side apply checks types before the webhook can quote a value of spec.mysql.parameters, but lets any value of
# an int-or-string pass. The rule runs after the webhook: released instance managers can decode only strings.
# With == instead of "in", its estimated cost exceeds the API server's budget.
indent == 14 { section = $1 }
indent == 18 { field = $1 }
part section field == "spec:mysql:parameters:" && indent == 22 && $1 == "type:" {
  pad = substr($0, 1, indent)
  print pad "x-kubernetes-int-or-string: true"
  print pad "x-kubernetes-validations:"
  print pad "- message: put the value in quotes, or retry when the operator's webhook is available"
  print pad "  rule: type(self) in [string]"
  next
}

{ print }

# The port of a probe or of an external cluster is an integer or a string.
# Without bounds, an integer beyond 32 bits could be stored but not decoded.
NF == 1 && $1 == "port:" { port = indent }
port && $1 == "anyOf:" && indent == port + 2 { bounded = 1 }
bounded && $1 == "x-kubernetes-int-or-string:" { pad = substr($0, 1, indent); print pad "maximum: 65535"; print pad "minimum: 1"; bounded = 0 }
port && indent <= port && $1 != "port:" { port = 0 }

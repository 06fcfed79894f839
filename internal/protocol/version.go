package protocol

import api "cnmsql.co/operator/api/v1alpha1"

// Version is the protocol version of this build's manager. Raise it when the operator must tell this manager from that of
// the last release.
const Version = api.ProtocolSafeDefaults

// Package store keeps backup objects in S3, Google Cloud Storage or Azure Blob Storage, in a directory, or in a directory
// behind a mutual TLS server. Its Codec compresses and encrypts them.
// It also has the retries and progress reports of long copies.
//
// Invariants:
//   - An object is stored whole or not at all, in one request. There are no multipart uploads to clean up.
//   - Only an object that is certainly absent is reported as missing. A denial, a missing bucket, an unmounted volume
//     and a proxy's error page are other errors. A denied object counts as absent only if a listing proves it.
//   - A listing is complete or ends with an error.
//   - Error messages are stable: they have no request IDs, local ports or secrets.
//   - A request that makes no progress fails after a timeout. Transient failures are retried for about two seconds;
//     longer retries, and retries of a download that breaks off, are the caller's.
package store

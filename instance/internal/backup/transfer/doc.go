// Package transfer has what long copies share: progress reports, retries and the cause of a full volume.
package transfer

// Package resolver keeps a failover from waiting for DNS. A lost node may take one or all of the DNS servers with it,
// and queries are routed there until Kubernetes marks the node NotReady.
//
//   - An unanswered query is repeated on new sockets, which may be routed to another server.
//   - The peers' addresses are looked up in the background and remembered. They are used only if DNS is slow or fails.
//     They are also kept on the volume, for a manager that starts while DNS is down.
//   - An address at which a peer has just proved its identity is listed in /etc/hosts for a few seconds. A replica
//     queries the primary's manager before it follows it, so mysqld finds its new source there.
//   - While a receiver stops, all remembered addresses are listed, because MariaDB then looks up its old source.
//
// TLS still verifies the host name, in the manager and in mysqld. A stale address can only fail a connection.
package resolver

// Command bench measures write downtime on the lab, as an application sees it, when the primary is moved or lost. Run
// it with `make bench-failover` from the root of the checkout.
//
// It measures several sides one after the other, on the same nodes and with the same server settings:
//
//   - ours: a Cluster of three with semi-sync, fenced by the lease.
//   - mariadb: the same with MariaDB 11.8. The result has its ratios to ours, and the PSS of our processes in a Pod
//     for both.
//   - ours-acks, mariadb-acks: the same two with fencing: acknowledgements. The result has a table of their targets,
//     as ratios to a lost node of gr. -targets measures only what that table needs.
//   - ours-gr: a Cluster of three with Group Replication. The result has the difference between its figure through
//     the Service and the direct figure of gr.
//   - scripted: three plain Pods. A script runs the SQL steps over open connections and patches the labels for the
//     Service. It fences nothing and detects only a broken connection, so it shows what the steps alone cost.
//   - gr: three plain Pods with single-primary Group Replication and its fastest setting,
//     group_replication_member_expel_timeout=0.
//   - gr-default: the same with that setting's default, 5 s.
//
// Only one side runs at a time, unless -keep leaves the others in place. The ways to disturb the primary are:
//
//   - switchover: kubectl cnmsql promote, the same steps in SQL, or group_replication_set_as_primary.
//   - kill: SIGKILL to the primary's mysqld.
//   - delete: kubectl delete of the primary's Pod. The script's servers have no grace period, so it sees a kill.
//   - force: the same with --force --grace-period=0. Only for cnmsql.
//   - oom: the container's memory limit is lowered to its usage, and more is allocated. The kernel kills mysqld or,
//     with cgroup v2, the whole container.
//   - container: all processes of the container are killed, as by an OOM kill with cgroup v2.
//   - node: the primary's node crashes and loses its network, so no connection is closed. The script is notified.
//     Neither the operator's leader nor the cluster's DNS runs on that node.
//   - cut: such a node is partitioned, and its server keeps running. Only for cnmsql.
//   - leader: as node, but the operator's leader runs there, and its standby elsewhere. Only for cnmsql.
//
// Each run has two figures. "service" is the longest time between two acknowledged writes through the Service of the
// primary. "direct" is the longest time in which no server acknowledged a write to clients that try each of them
// continuously; it excludes routing and reconnecting. A bare group has no Service. Its applications would use a router
// that polls all members, so compare its direct figure.
//
// No figure depends on a client's timeout. The direct clients have a connection to each server. While the client of the
// Service waits, it also tries a new connection every 100 ms.
//
// A fault begins when kube-proxy would apply a change at once. -busy instead keeps its period (-proxy-sync) running.
// -idle opens idle sessions through the Service before each run.
//
// After each run the program reads every instance. It fails if an acknowledged write is missing on only some instances,
// if cnmsql lost one, or if a Cluster's checksums differ. The table shows what the other sides lose. A former primary
// counts as rejoined if its PVC has the same UID afterwards.
//
// Each result is appended to a file at once. -results continues such a file, and measures only the runs that it lacks.
// -trace prints when each run reached each stage of the failover, and a timeline of the run with the longest pause for
// each way and side, or of a failed run. It shows the API objects, the instance managers, the operators, the script and
// the writers, in milliseconds since the last write before the pause. An API change has the time at which its watch
// event arrived, and a log line has its own timestamp. Tracing takes CPU, so take figures without it.
//
// "bench load", or `make bench-load`, measures commit rates, replica lag and write gaps under sysbench instead. Its
// files are load*.go, and docs/reference/benchmarks.md describes its method.
//
// "bench startup", or `make bench-startup`, measures the time from kubectl apply to a Ready Cluster, in startup.go.
//
// "bench scale", or `make bench-scale`, measures a Cluster's life at two sizes, in internal/scale.
//
// # Targets
//
// -targets measures fencing by acknowledgements. Each ratio is the median downtime through the Service, divided by that
// of gr after a lost node. The limit is 0.65 for node and cut, and 1.625 for leader. On MySQL, the former primary must
// also keep its PVC in ten runs each of kill, node and cut.
//
// # Defaults
//
// -defaults (defaults*.go) compares the smallest manifest with the profile, on each flavor of -sides. Both Clusters have
// three instances and run side by side. The ways and their targets are:
//
//   - switchover, kill: 1.2 times the profile's downtime.
//   - rate: eight connections insert rows for five seconds, on each Cluster in turn. 0.95 times the profile's rate.
//   - replica-node: the smallest manifest with two instances loses its replica's node. 5 s.
//   - rollout: kubectl cnmsql restart restarts that replica. 1 s.
//
// # Stalls
//
// -stalls (stalls*.go) runs the Clusters of the first four sides on CSI volumes, with 20 writes a second through the
// Service. A flavor's two Clusters get each fault at once, and switchovers run one at a time. A fault is repaired only
// after writes have resumed; if they do not within two minutes, the command fails at the end. The failed node runs
// neither DNS nor the operator's leader. The ways and their targets are:
//
//   - switchover, node: the baselines.
//   - alter, huge: a switchover right after an ALTER TABLE of about 16 s, or a million-row transaction. Twice
//     switchover.
//   - evict: the primary's Pod is deleted right after that ALTER TABLE. No target.
//   - hang, disk, peers: SIGSTOP of the primary's mysqld; its file system is frozen; its node loses the other nodes.
//     1.2 times node with the lease, and 3 times with acknowledgements.
//   - freeze: its container is paused. 3 times node with acknowledgements.
//   - api: its node loses the API server. The lab marks it NotReady after 16 s, not 50 s. No target.
//   - acker: SIGSTOP of one replica's mysqld, with the other in neverPromote. 4 times node with the lease, for both
//     methods.
//   - single: SIGSTOP of a single instance's mysqld, only with the lease. 4 times node.
//
// # Heavy work
//
// -heavy (heavy*.go) uses the production profile on a real disk. Each fault follows each of the workloads alter,
// updates, keyless and load, which is ten minutes of oltp_write_only. A primary that will restart begins each run with
// a checkpoint and a new binary log. docs/reference/benchmarks.md has the other workloads, and the baseline and target
// of each fault. The ways are kill, container, delete and node; stall is the workload transaction without a fault, and
// compressed is the same with binary log compression, on MySQL.
package main

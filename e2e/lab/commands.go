package main

import (
	"fmt"
	"strings"
)

// commands are all subcommands in the order in which help lists them.
func commands() []command {
	return []command{
		{"build", "[--refresh-mysql] [--prune] [--download-only]", "download or compile what the lab runs, into the cache", 0, 3, buildCommand},
		{"up", "[--nodes N] [--without-cert-manager] [--volumes MIB] [--in-memory] [--restart-delay TIME] [--proxy-sync TIME] [--without-addons] [--built DIR]", "start the cluster, or add the missing nodes to a running one", 0, -1, up},
		{"down", "[--logs DIR]", "stop the cluster and remove everything, even after a crash", 0, 2, down},
		{"status", "", "show what is running", 0, 0, status},
		{"kubeconfig", "", "print the path of a kubeconfig for any client on this machine", 0, 0, kubeconfig},
		{"kubectl", "ARGS...", "run kubectl on the cluster", 0, -1, kubectl},
		{"exec", "cp|nX CMD...", "run a command in the namespaces of the control plane or of a node", 2, -1, execIn},
		{"cut", "nX [--from api|peers]", "partition a node from everything, or only from the API server or the other nodes", 1, 3, cut},
		{"heal", "nX", "remove all partitions of a node", 1, 1, nodeCommand("heal")},
		{"kill", "nX", "kill a node, as in a power failure", 1, 1, nodeCommand("kill")},
		{"start", "nX", "start a killed node", 1, 1, nodeCommand("start")},
		{"forward", "LISTEN TARGET", "forward a local port to HOST:PORT in the lab, until interrupted", 2, 2, forward},
		{"load", "IMAGE.tar...", "import docker archives into every node", 1, -1, load},
		{"csi", "[--build-only]", "install a CSI driver with size limits, expansion and snapshots; builds it if it is missing", 0, 1, csiCommand},
		{"image", "[--user U[:G]] [--label K=V]... OUT.tar TAG ENTRYPOINT DEST=SRC|DEST->TARGET...", "write a docker archive", 3, -1, imageCommand},
		{"programs", "", "print the directory of kubectl, etcd and the other programs; builds what is missing", 0, 0, programs},
		{"envtest", "", "print a directory with etcd and kube-apiserver, for KUBEBUILDER_ASSETS; needs no root", 0, 0, envtest},
		{"mysql-root", "", "print the path of MySQL's root filesystem", 0, 0, mysqlRoot},
		{"mysql-image", "SERIES", "print the path of the archive of mysql:8.0 or mysql:8.4, for lab load; builds it if it is missing", 1, 1, mysqlImage},
		{"mariadb-root", "SERIES", "print the path of the root filesystem of MariaDB 11.8 or 10.11; builds it if it is missing", 1, 1, mariadbRoot},
		{"mariadb-image", "SERIES", "print the path of the archive of mariadb:SERIES, for lab load; builds it if it is missing", 1, 1, mariadbImage},
		{"percona-toolkit", "", "print the path of an unpacked percona-toolkit", 0, 0, perconaToolkit},
	}
}

func printHelp(args []string) error {
	if len(args) > 1 {
		c, err := find(args[1])
		if err != nil {
			return err
		}
		fmt.Printf("lab %s %s\n\n%s%s.\n", c.name, c.args, strings.ToUpper(c.help[:1]), c.help[1:])
		return nil
	}
	fmt.Print("lab runs a small real Kubernetes cluster on this machine.\n\n")
	for _, c := range commands() {
		fmt.Printf("  lab %s\n        %s\n", strings.TrimSpace(c.name+" "+c.args), c.help)
	}
	fmt.Print(`
A machine has one lab at most. LAB_DIR names its state directory (default
/var/tmp/cnmsql-lab), CNMSQL_CACHE that of everything built (default
~/.cache/cnmsql). Both up and build do nothing that is done already.
KUBERNETES_VERSION selects 1.33, 1.34 or 1.36. CNMSQL_LAB_DNS_TTL is how many
seconds the cluster's DNS caches an answer (default 5).
`)
	return nil
}

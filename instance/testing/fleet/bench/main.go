// Command bench measures the real operator and API server with a simulated fleet; see docs/internals/testing.md.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/testing/fleet"
)

type options struct {
	operator, programs, certManager, out string
	sizes                                []int
	primaries, hung                      int
	window                               time.Duration
	// fencings alternate among the Clusters.
	fencings []api.FencingMethod
}

// bench is one run.
type bench struct {
	options
	plane     *controlPlane
	fleet     *fleet.Fleet
	container corev1.Container
	process   *operator
	clusters  int
	// used counts the Clusters of each fencing method that have had a fault.
	used []int
	// shortage is why the fleet has stopped growing; empty while it can grow.
	shortage string
}

func main() {
	log.SetFlags(log.Ltime)
	o, err := parse()
	if err == nil {
		err = run(o)
	}
	if err != nil {
		log.Fatal(err)
	}
}

func parse() (o options, err error) {
	flag.StringVar(&o.operator, "operator", "bin/operator", "the operator's `binary`")
	flag.StringVar(&o.programs, "programs", "bin/envtest", "`directory` with etcd and kube-apiserver")
	flag.StringVar(&o.certManager, "cert-manager", "", "`directory` with cert-manager's CRDs")
	flag.StringVar(&o.out, "out", "dist/bench-fleet", "`directory` for the logs and profiles")
	flag.IntVar(&o.primaries, "primaries", 30, "`number` of primaries on the lost node; 0 skips the failovers")
	flag.IntVar(&o.hung, "hung", 30, "`number` of Clusters that hang during the last failovers; 0 skips those")
	only := flag.String("fencing", "", "the fencing `method` of all Clusters; by default, the two alternate")
	flag.DurationVar(&o.window, "window", time.Minute, "how long each size is observed; a multiple of the 30 s reconcile interval")
	sizes := flag.String("sizes", "30,100,300", "ascending `numbers` of Clusters; the failovers run on the last")
	flag.Parse()
	o.fencings = []api.FencingMethod{api.FencingAcknowledgements, api.FencingLease}
	if method := api.FencingMethod(*only); slices.Contains(o.fencings, method) {
		o.fencings = []api.FencingMethod{method}
	} else if method != "" {
		return o, fmt.Errorf("-fencing %s: use one of %v", method, o.fencings)
	}
	largest := 0
	for text := range strings.SplitSeq(*sizes, ",") {
		size, err := strconv.Atoi(text)
		if err != nil || size <= largest {
			return o, fmt.Errorf("-sizes %s: list ascending numbers, such as 30,100,300", *sizes)
		}
		o.sizes, largest = append(o.sizes, size), size
	}
	if needed := o.clustersForFaults(); o.primaries > 0 && largest < needed {
		return o, fmt.Errorf("-primaries %d and -hung %d need %d Clusters: lower them, or add a size", o.primaries, o.hung, needed)
	}
	return o, nil
}

func run(o options) (err error) {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	b := &bench{options: o, plane: &controlPlane{}, used: make([]int, len(o.fencings))}
	defer func() {
		stop()
		b.process.stop()
		err = errors.Join(err, b.plane.stop())
	}()
	if b.container, err = deployedContainer(); err != nil {
		return err
	}
	if b.fleet, err = b.plane.start(ctx, o); err != nil {
		return err
	}
	r := results{memoryLimit: b.container.Resources.Limits.Memory().AsApproximateFloat64()}
	defer func() { _, _ = os.Stdout.WriteString(r.String()) }()
	for _, size := range o.sizes {
		measured := b.clusters
		if err := b.grow(ctx, size); err != nil {
			return err
		}
		if b.clusters > measured {
			cost, err := b.measureCost(ctx)
			if err != nil {
				return err
			}
			log.Print(cost.row())
			r.costs = append(r.costs, cost)
		}
		if b.shortage != "" {
			r.note = fmt.Sprintf("The fleet stopped growing at %d Clusters, because %s.", b.clusters, b.shortage)
			break
		}
	}
	if o.primaries > 0 {
		r.faults, err = b.measureFaults(ctx)
	}
	return err
}

package cmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

func reloadCommand(o Options) *cobra.Command {
	w := waiting{}
	cmd := &cobra.Command{
		Use:   "reload [CLUSTER]",
		Short: "Apply changed dynamic parameters without a restart",
		Long: "Apply the changes in spec.mysql.parameters to the running servers. An instance applies all of them, or none if one needs a restart. " +
			"You need this only with primaryUpdateStrategy manual. " + namesCluster,
		Example:           "  kubectl cnmsql reload demo --wait",
		Args:              arguments(0, 1),
		ValidArgsFunction: complete(o),
		RunE: onCluster(o, func(ctx context.Context, r *request, c *api.Cluster) error {
			var err error
			see := r.rolledOut
			if strategy := c.UpdateStrategy(); strategy != api.UpdateManual {
				r.say("the update strategy of %s is %s, so a rollout applies changed parameters: nothing to request", c.Name, strategy)
			} else if see, err = r.requestReload(ctx); err != nil {
				return err
			}
			if !w.wait {
				return nil
			}
			return r.complete(ctx, w, "revert the parameters and reload again", see)
		}),
	}
	w.flags(cmd, "all instances have applied them", 2*time.Minute)
	return cmd
}

// requestReload requests a reload and returns how to follow it.
func (r *request) requestReload(ctx context.Context) (look, error) {
	if err := r.request(ctx, api.AnnotationReload, "reload"); err != nil {
		return nil, err
	}
	return func(ctx context.Context) (bool, string, error) {
		c, err := r.read(ctx)
		if err != nil {
			return false, "", err
		}
		reports, err := r.reports(ctx, c)
		if err != nil {
			return false, "", err
		}
		return reloadProgress(c, reports)
	}, nil
}

// reports queries the named instances, or all that have a running Pod. One that does not answer has no entry.
func (r *request) reports(ctx context.Context, c *api.Cluster, names ...string) (map[string]*protocol.Report, error) {
	dial, err := r.o.Dial()
	if err != nil {
		return nil, err
	}
	identity, err := (&observer{c: r.c}).identity(ctx, c)
	if err != nil {
		return nil, permitted(err, "read the Secret "+c.ClientTLSSecretName())
	}
	pods, err := instancePods(ctx, r.c, c)
	if err != nil {
		return nil, permitted(err, "list Pods")
	}
	reports := map[string]*protocol.Report{}
	for n := range pods {
		if pod := &pods[n]; serverRuns(pod) && (len(names) == 0 || slices.Contains(names, pod.Name)) {
			report, err := r.o.Ask(ctx, dial, identity, string(c.UID), pod)
			if queryForbidden(err) {
				return nil, permitted(err, "forward ports")
			}
			if err == nil {
				reports[pod.Name] = report
			}
		}
	}
	return reports, nil
}

// reloadProgress is done when every instance has handled the current request. It fails if any could not apply it.
func reloadProgress(c *api.Cluster, reports map[string]*protocol.Report) (done bool, how string, err error) {
	var left []string
	var failures []error
	for _, name := range c.Status.InstanceNames {
		switch report := reports[name]; {
		case report == nil || report.Server.Reload == nil || report.Server.Reload.Request != c.Annotations[api.AnnotationReload]:
			left = append(left, name)
		default:
			failures = append(failures, reloadFailure(c, name, report.Server.Reload))
		}
	}
	all := len(c.Status.InstanceNames)
	if len(left) > 0 {
		return false, fmt.Sprintf("%d of %d answered; remaining: %s", all-len(left), all, strings.Join(left, ", ")), nil
	}
	if err := errors.Join(failures...); err != nil {
		return false, "", err
	}
	return true, fmt.Sprintf("%d of %d run with the current parameters", all, all), nil
}

func reloadFailure(c *api.Cluster, instance string, r *protocol.Reload) error {
	switch {
	case r.Outcome == protocol.ReloadApplied:
		return nil
	case r.Outcome == protocol.ReloadFailed:
		return fmt.Errorf("%s: nothing was applied: %s", instance, r.Error)
	case len(r.Static) > 0:
		return fmt.Errorf("%s: nothing was applied, because %s needs a restart; run kubectl cnmsql restart %s", instance, strings.Join(r.Static, ", "), c.Name)
	}
	return fmt.Errorf("%s: nothing was applied: %s; run kubectl cnmsql restart %s", instance, r.Error, c.Name)
}

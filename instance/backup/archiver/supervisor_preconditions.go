package archiver

import (
	"context"
	"database/sql"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

const (
	// mountGrace is how long the kubelet may take to show a new key of the store's Secret. It syncs once a minute.
	mountGrace = 2 * time.Minute
	// variablesEvery is how often the server's variables are checked, and how long one check may take.
	variablesEvery = 5 * time.Second
	// unreadGrace is how long the check may fail before that is reported. A server that is down is reported elsewhere.
	unreadGrace = 30 * time.Second
)

// required are the values that archiving needs in the running server. Admission checks the spec for the same, but the
// server differs from the spec until a rollout reaches it, or after SET GLOBAL. A server has only some of the variables.
var required = []struct{ name, value string }{
	{"binlog_format", "ROW"},
	{"sync_binlog", "1"},
	{"innodb_flush_log_at_trx_commit", "1"},
	{"binlog_encryption", "OFF"},
	{"encrypt_binlog", "OFF"},
	{"binlog_space_limit", "0"},
	{"max_binlog_total_size", "0"},
	{"expire_logs_days", "0"},
}

// expireSeconds is not required, because the Purger sets it.
const expireSeconds = "binlog_expire_logs_seconds"

// preconditions is what Process.Run remembers between two checks.
type preconditions struct {
	// reason is that of the condition ContinuousArchiving, unchanged since reasonSince.
	reason      string
	reasonSince time.Time
	// checkedAt is the last attempt to read the variables, unreadSince the first of the failed ones.
	checkedAt, unreadSince time.Time
	// met is false until the variables have been read. failure is why archiving waits, if that is known.
	met     bool
	failure *protocol.Failure
}

// mayStart reports whether the archiver can start. If the server's settings forbid it, the report says why.
func (p *Process) mayStart(ctx context.Context, now time.Time) bool {
	before := p.checks.failure
	met := p.settingsAllow(ctx, now)
	if failure := p.checks.failure; failure != nil {
		if r := p.Status(); r != nil && (r.Failure == nil || *r.Failure != *failure) {
			p.Log.Info("archiving waits", "reason", failure.Message)
			p.update(func(r *protocol.Archive) { *r = protocol.Archive{Failure: failure, FailingSince: now} })
		}
	} else if before != nil {
		p.update(func(r *protocol.Archive) { *r = protocol.Archive{} })
	}
	return met && !p.awaitsMount(now)
}

// resetChecks forgets the checks when this instance is not the one to archive.
func (p *Process) resetChecks() {
	if p.checks.failure != nil {
		p.update(func(r *protocol.Archive) { *r = protocol.Archive{} })
	}
	p.checks = preconditions{}
}

// settingsAllow reports whether the running server has the required values. If it cannot be read, the last answer stands.
func (p *Process) settingsAllow(ctx context.Context, now time.Time) bool {
	c := &p.checks
	if p.checkOnly.Load() {
		c.met, c.failure = false, nil
		return true
	}
	if now.Sub(c.checkedAt) < variablesEvery && (c.met || c.failure != nil) {
		return c.met
	}
	c.checkedAt = now
	values, err := readVariables(ctx, p.Ask)
	switch {
	case err == nil:
		c.failure, c.unreadSince = p.conflict(values), time.Time{}
		c.met = c.failure == nil
	case c.unreadSince.IsZero():
		c.unreadSince = now
	case !c.met && now.Sub(c.unreadSince) >= unreadGrace:
		c.failure = protocol.FailureOf(fmt.Errorf("checking the settings of %s before archiving: %w", p.Instance, err))
	}
	return c.met
}

func readVariables(ctx context.Context, ask Asker) (map[string]string, error) {
	ctx, cancel := context.WithTimeout(ctx, variablesEvery)
	defer cancel()
	names := []string{expireSeconds}
	for _, r := range required {
		names = append(names, r.name)
	}
	values := map[string]string{}
	err := ask(ctx, "SHOW GLOBAL VARIABLES WHERE Variable_name IN ('"+strings.Join(names, "', '")+"')", func(_ []string, row []sql.RawBytes) {
		values[string(row[0])] = string(row[1])
	})
	return values, err
}

// conflict is nil if the values allow archiving.
func (p *Process) conflict(values map[string]string) *protocol.Failure {
	var wrong []string
	for _, r := range required {
		value, exists := values[r.name]
		if r.name == "expire_logs_days" {
			// MariaDB shows the seconds here too, as a fraction. MySQL ignores the days while seconds are set.
			exists = exists && values[expireSeconds] == "0" && strings.Trim(value, "0.") != ""
		}
		if exists && value != r.value {
			wrong = append(wrong, fmt.Sprintf("%s is %s and must be %s", r.name, value, r.value))
		}
	}
	if len(wrong) == 0 {
		return nil
	}
	return &protocol.Failure{Cause: protocol.CauseIncompatibleSettings, Message: fmt.Sprintf(
		"archiving waits because on the running primary %s, %s; finish the rollout, or apply the spec with: kubectl cnmsql restart %s",
		p.Instance, strings.Join(wrong, ", "), p.ClusterName)}
}

// awaitsMount reports whether the store's settings are still on their way to this Pod, as after spec.backup was added.
// That is no failure. The wait starts again when the operator's condition changes, such as when the volume store is up.
func (p *Process) awaitsMount(now time.Time) bool {
	if info, err := os.Stat(filepath.Join(p.StoreDir, protocol.ArchiveFile)); err == nil && info.Size() > 0 {
		return false
	}
	var condition metav1.Condition
	if c := p.Cluster(); c != nil {
		if found := meta.FindStatusCondition(c.Status.Conditions, api.ConditionContinuousArchiving); found != nil {
			condition = *found
		}
	}
	c := &p.checks
	if c.reasonSince.IsZero() || c.reason != condition.Reason {
		c.reason, c.reasonSince = condition.Reason, now
	}
	return condition.Status != metav1.ConditionTrue && (condition.Reason == api.ReasonProvisioning || now.Sub(c.reasonSince) < mountGrace)
}

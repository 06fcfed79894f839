package rotation

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"reflect"
	"slices"
	"time"

	"github.com/go-logr/logr"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/accounts/declared"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol"
)

const (
	defaultInterval = 500 * time.Millisecond
	// checkAfter is how many intervals pass between two checks of the accounts while none is being changed.
	checkAfter = 20
	// retryAfter is the pause after the server has rejected a change.
	retryAfter = 10 * time.Second
	// passTimeout bounds the statements of one pass.
	passTimeout = time.Minute
	// superuserKey stands for root's network access among the accounts.
	superuserKey = "superuser"
)

// Options configure a Rotator.
type Options struct {
	Keyring *Keyring
	Server  *mysql.Server
	// Accounts reads passwords and runs the logged statements.
	Accounts *declared.Applier
	// State returns the instance's latest report.
	State func() protocol.Report
	// PublishDir takes a link to the working password of root and of the application's owner.
	PublishDir string
	// Changed is called when the Keyring's report or its StaleLogin may have changed.
	Changed func()
	Log     logr.Logger
	// Interval is the time between two passes while a change is in progress. Default: 500 ms.
	Interval time.Duration
}

// Rotator brings one server's built-in accounts to the Keyring's request.
type Rotator struct {
	o Options
	// failures has, by account, the last change that the server rejected.
	failures map[string]failure
}

type failure struct {
	version, text string
	at            time.Time
}

// New returns a Rotator.
func New(o Options) *Rotator {
	o.Interval = cmp.Or(o.Interval, defaultInterval)
	return &Rotator{o: o, failures: map[string]failure{}}
}

// Run follows the requests until ctx ends. It only reads the server while no change is in progress.
func (r *Rotator) Run(ctx context.Context) error {
	links, err := newPublisher(r.o.PublishDir)
	if err != nil {
		r.o.Log.Error(err, "kubectl cnmsql mysql will use the mounted passwords")
	}
	defer links.close()
	var again <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-r.o.Keyring.received:
			r.o.Changed()
		case <-again:
		}
		request, before := r.o.Keyring.lastRequest(), r.o.Keyring.Report()
		found := r.pass(ctx, request)
		r.o.Keyring.record(request, found)
		r.publish(links, request)
		if !reflect.DeepEqual(before, r.o.Keyring.Report()) {
			r.o.Changed()
		}
		// A pass on a replica runs no query, and a new primary must be checked soon.
		pause := r.o.Interval
		if request.Superuser == nil && len(changing(request)) == 0 && len(found.Checks) > 0 {
			pause *= checkAfter
		}
		again = time.After(clock.UntilTick(pause))
	}
}

func (r *Rotator) publish(links *publisher, request protocol.Passwords) {
	for _, account := range []string{api.BuiltinRoot, api.BuiltinApp} {
		if _, sent := request.Accounts[account]; !sent {
			continue
		}
		password, err := r.o.Keyring.Local(account)
		if err == nil {
			err = links.publish(account, password)
		}
		if err != nil {
			r.o.Log.Error(err, "kubectl cnmsql mysql may use an outdated password", "account", account)
		}
	}
}

// changing returns the accounts whose password is being changed, in a fixed order.
func changing(request protocol.Passwords) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(request.Accounts)), func(account string) bool {
		return request.Accounts[account].Phase == protocol.PhaseStable
	})
}

// pass takes the next step of every change and reads the result. What cannot be read is left out.
func (r *Rotator) pass(ctx context.Context, request protocol.Passwords) protocol.PasswordsReport {
	out, now := protocol.PasswordsReport{Version: request.Version}, r.o.State()
	if now.MySQL == nil || now.Provision != nil {
		return out
	}
	ctx, cancel := context.WithTimeout(ctx, passTimeout)
	defer cancel()
	primary := request.Primary == now.Instance && request.Generation == now.Role.Generation
	p := pass{Rotator: r, request: request, primary: primary, writable: primary && now.MySQL.Writable()}
	out.Accounts = map[string]protocol.PasswordReport{}
	for _, account := range changing(request) {
		state, err := p.account(ctx, account)
		if err != nil {
			r.o.Log.V(1).Info("cannot read a built-in account", "account", account, "error", err.Error())
			continue
		}
		state.InUse = state.Accepted
		// In a group the primary logs in to the other members, too.
		if account == api.BuiltinReplication && (!primary && now.MySQL.Replication != nil || now.Group().Joined()) {
			state.InUse = r.o.Keyring.channelHas(request.Accounts[account].Current)
		}
		out.Accounts[account] = state
	}
	if request.Superuser != nil {
		out.Superuser, out.SuperuserError = p.superuser(ctx, *request.Superuser)
	}
	if p.writable {
		p.exemptFromExpiry(ctx)
	}
	if now.Leads() {
		out.Checks = p.checks(ctx)
	}
	return out
}

// try runs a change unless the server rejected it a moment ago. It returns why the change was rejected, if it was.
func (r *Rotator) try(version, account string, change func() error) (rejected string) {
	last := r.failures[account]
	if last.version == version && time.Since(last.at) < retryAfter {
		return last.text
	}
	delete(r.failures, account)
	switch err := change(); {
	case err == nil:
		r.o.Log.Info("changed a built-in account", "account", account)
	case errors.Is(err, declared.ErrBusy):
		r.o.Log.V(1).Info("a change of a built-in account must wait", "account", account, "reason", err.Error())
	default:
		if err.Error() != last.text {
			r.o.Log.Error(err, "changing a built-in account", "account", account)
		}
		r.failures[account] = failure{version, err.Error(), time.Now()}
	}
	return r.failures[account].text
}

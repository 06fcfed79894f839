package cmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/internal/mysql/randompassword"
	"cnmsql.co/operator/internal/requests"
)

func passwordCommand(o Options) *cobra.Command {
	w, yes := waiting{}, false
	cmd := named(o, &cobra.Command{
		Use:   "rotate",
		Short: "Replace a generated password",
		Long: "Write a new random password into the account's generated Secret. NAME is root, app, control, replication or an account of " +
			"spec.managed.roles, a Database or a DatabaseUser, as name@host if its host is not %. The previous password stays valid for " +
			"spec.passwordGracePeriod. To rotate a password in a Secret of your own, change that Secret.",
		Example: "  kubectl cnmsql password rotate demo app --wait",
	}, func(ctx context.Context, r *request, c *api.Cluster, name string) error {
		p, err := newRotation(ctx, r, c, name)
		if err != nil {
			return err
		}
		if err := p.submit(ctx, c, yes); err != nil || !w.wait {
			return err
		}
		return w.until(ctx, o.Out, "write the previous password into the Secret "+p.secret.Name, p.look)
	})
	w.flags(cmd, "the new password works", 5*time.Minute)
	yesFlag(cmd, &yes)
	return group(&cobra.Command{Use: "password", Short: "Rotate passwords"}, cmd)
}

const rotationPending, rotationDone = "waiting for the operator", "the new password works"

// rotation is a request for a new password of a built-in account, unless role or declared is set.
type rotation struct {
	*request
	account  string
	role     *api.ManagedRole
	declared *declaredPassword
	secret   api.SecretKeySelector
	// failed is the failure that the status showed before the request. It is not the new password's.
	failed string
}

func newRotation(ctx context.Context, r *request, c *api.Cluster, account string) (*rotation, error) {
	builtin := map[string]string{
		api.BuiltinRoot: c.RootSecretName(), api.BuiltinApp: c.AppSecretName(),
		api.BuiltinControl: c.ControlSecretName(), api.BuiltinReplication: c.ReplicationSecretName(),
	}
	p := &rotation{request: r, account: account}
	if name, is := builtin[account]; is {
		// The operator only records the first value that it sees.
		s := p.builtinStatus(c)
		if s == nil {
			return nil, fmt.Errorf("the operator does not follow the password of %s yet: see the condition %s in kubectl cnmsql status %s",
				account, api.ConditionPasswordsApplied, c.Name)
		}
		if s.State == api.RotationFailed {
			p.failed = s.Message
		}
		p.secret = api.SecretKeySelector{Name: name, Key: api.SecretKeyPassword}
		return p, nil
	}
	for _, role := range c.ManagedRoles() {
		if role.StatusKey() == account && role.Ensure != api.EnsureAbsent {
			if keepsPassword(c, &role) {
				return nil, fmt.Errorf("the role %s has kept its own password, and has no Secret to rotate: set its passwordSecret", account)
			}
			p.role, p.secret = &role, c.RolePassword(&role)
			return p, nil
		}
	}
	declared, err := findDeclaredPassword(ctx, r, c, account)
	if err != nil {
		return nil, err
	}
	p.declared, p.secret = declared, declared.secret
	return p, nil
}

func (p *rotation) builtinStatus(c *api.Cluster) *api.BuiltinPassword {
	if n := slices.IndexFunc(c.Status.Passwords, func(s api.BuiltinPassword) bool { return s.Account == p.account }); n >= 0 {
		return &c.Status.Passwords[n]
	}
	return nil
}

func (p *rotation) readSecret(ctx context.Context) (*corev1.Secret, error) {
	secret := &corev1.Secret{}
	err := p.c.Get(ctx, client.ObjectKey{Namespace: p.cluster.Namespace, Name: p.secret.Name}, secret)
	return secret, permitted(err, "read the Secret "+p.secret.Name)
}

func (p *rotation) submit(ctx context.Context, c *api.Cluster, yes bool) error {
	secret, err := p.readSecret(ctx)
	if err != nil {
		return err
	}
	if !objects.BelongsTo(secret, c) || p.secret.Key != api.SecretKeyPassword {
		return fmt.Errorf("the Secret %s was not generated for %s: change its key %s where you manage it", secret.Name, c.Name, p.secret.Key)
	}
	if p.account != api.BuiltinControl && p.account != api.BuiltinReplication {
		p.say("Clients must use the new password after spec.passwordGracePeriod, which is %s.", c.Resolved().PreviousPasswordValidity())
	}
	if err := confirm(p.o, yes, fmt.Sprintf("Rotate the password of %s in %s?", p.account, c.Name)); err != nil {
		return err
	}
	if err := retry.RetryOnConflict(conflictBackoff, func() error { return p.write(ctx) }); err != nil {
		return err
	}
	p.say("the Secret %s has a new password", secret.Name)
	return nil
}

func (p *rotation) write(ctx context.Context) error {
	before, err := p.readSecret(ctx)
	if err != nil {
		return err
	}
	secret := before.DeepCopy()
	requests.BeginRotation(secret, randompassword.New())
	err = p.c.Patch(ctx, secret, client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{}), fieldOwner)
	return permitted(err, "patch the Secret "+secret.Name)
}

// look rereads the Secret each time, because the operator updates its URI after the password.
func (p *rotation) look(ctx context.Context) (done bool, how string, err error) {
	secret, err := p.readSecret(ctx)
	if err != nil {
		return false, "", err
	}
	if refusal := requests.RotationRefusal(secret); refusal != "" {
		return false, "", errors.New(refusal)
	}
	if p.declared != nil {
		return p.declared.look(ctx, p.request, secret.ResourceVersion)
	}
	c, err := p.read(ctx)
	if err != nil {
		return false, "", err
	}
	if p.role != nil {
		if applied, how := roleState(c, p.role); !applied {
			return false, how, nil
		}
		if c.Status.ManagedRolesStatus.PasswordStatus[p.account].SecretResourceVersion != secret.ResourceVersion {
			return false, rotationPending, nil
		}
		return true, rotationDone, nil
	}
	return p.builtinState(c, secret)
}

func (p *rotation) builtinState(c *api.Cluster, secret *corev1.Secret) (done bool, how string, err error) {
	switch s := p.builtinStatus(c); {
	case s == nil:
		return false, rotationPending, nil
	case s.State == api.RotationFailed && s.Message != p.failed:
		return false, "", errors.New(s.Message)
	case s.State == api.RotationFailed:
		return false, rotationPending + "; the last failure was: " + s.Message, nil
	case s.SecretName == secret.Name && s.SecretResourceVersion == secret.ResourceVersion:
		return true, rotationDone, nil
	case s.State == api.RotationApplied || s.Message == "":
		return false, rotationPending, nil
	default:
		return false, s.Message, nil
	}
}

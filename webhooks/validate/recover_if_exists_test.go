package validate

import (
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"

	api "cnmsql.co/operator/api/v1alpha1"
)

func withRecoverIfExists(change func(*api.ClusterSpec)) *api.Cluster {
	c := &api.Cluster{Status: api.ClusterStatus{CurrentPrimary: "c-1"}, Spec: api.ClusterSpec{
		Profile:   api.ProfileProduction,
		Bootstrap: &api.BootstrapConfiguration{RecoverIfExists: &api.RecoverIfExists{Enabled: true}},
		Backup:    &api.BackupConfiguration{Store: api.Store{VolumeStore: &api.VolumeStore{ClaimName: "backups"}}},
	}}
	c.Name = "c"
	change(&c.Spec)
	c.Default()
	return c
}

func TestRecoverIfExistsNeedsALastingArchiveAndNoOtherSource(t *testing.T) {
	type spec = api.ClusterSpec
	for name, change := range map[string]func(*spec){
		"no store":          func(s *spec) { s.Backup = nil },
		"no archiving":      func(s *spec) { s.Backup.ContinuousArchiving = &api.ContinuousArchiving{Enabled: new(false)} },
		"a deleted archive": func(s *spec) { s.Backup.ReclaimPolicy = api.ReclaimDelete },
		"a recovery":        func(s *spec) { s.Bootstrap.Recovery = &api.RecoveryConfiguration{} },
		"an import":         func(s *spec) { s.Bootstrap.InitDB = &api.InitDBConfiguration{Import: &api.Import{}} },
		"a replica cluster": func(s *spec) { s.Replica = &api.ReplicaConfiguration{Source: "other"} },
	} {
		c := withRecoverIfExists(change)
		if len(recoverIfExists(c)) != 1 {
			t.Errorf("%s is accepted", name)
		}
		if c.Spec.Bootstrap.RecoverIfExists.Enabled = false; len(recoverIfExists(c)) != 0 {
			t.Errorf("%s is refused while disabled", name)
		}
	}
	if c := withRecoverIfExists(func(*spec) {}); len(recoverIfExists(c)) != 0 || !slices.Contains(Advice(c), recoveryFromVolume(c)) {
		t.Error("the profile with a volume store must be accepted with a warning")
	}
}

func TestRecoverIfExistsIsAddedToARunningCluster(t *testing.T) {
	after := withRecoverIfExists(func(*api.ClusterSpec) {})
	for name, tc := range map[string]struct {
		recovery *api.RecoveryConfiguration
		errors   int
	}{
		"after initdb":              {nil, 0},
		"in place of a recovery":    {&api.RecoveryConfiguration{Source: "c"}, 0},
		"with the generated Secret": {&api.RecoveryConfiguration{Source: "c", Secret: &corev1.LocalObjectReference{Name: "c-app"}}, 0},
		"without its Secret":        {&api.RecoveryConfiguration{Source: "c", Secret: &corev1.LocalObjectReference{Name: "owner"}}, 1},
	} {
		before := withRecoverIfExists(func(s *api.ClusterSpec) { s.Bootstrap = &api.BootstrapConfiguration{Recovery: tc.recovery} })
		before.Status.Recovery = &api.RecoveryStatus{}
		if errs := bootstrapChange(before, after); len(errs) != tc.errors {
			t.Errorf("%s: %v", name, errs)
		}
	}
}

func TestRecoverIfExistsNeedsTheSecretOfACopiedAccount(t *testing.T) {
	imported := []metav1.Condition{{Type: api.ConditionImported, Reason: api.ReasonServerImported}}
	secret := []api.BuiltinPassword{{Account: api.BuiltinApp}}
	recovered := &api.BootstrapConfiguration{Recovery: &api.RecoveryConfiguration{Source: "c"}}
	for name, tc := range map[string]struct {
		status    api.ClusterStatus
		bootstrap *api.BootstrapConfiguration
		refused   bool
	}{
		"initialized":                {},
		"imported":                   {status: api.ClusterStatus{Conditions: imported}, refused: true},
		"imported, with the Secret":  {status: api.ClusterStatus{Conditions: imported, Passwords: secret}},
		"promoted":                   {status: api.ClusterStatus{Replica: &api.ReplicaStatus{}}, refused: true},
		"promoted, with the Secret":  {status: api.ClusterStatus{Replica: &api.ReplicaStatus{}, Passwords: secret}},
		"recovered":                  {bootstrap: recovered, refused: true},
		"recovered, with the Secret": {bootstrap: recovered, status: api.ClusterStatus{Passwords: secret}},
	} {
		before, after := withRecoverIfExists(func(s *api.ClusterSpec) { s.Bootstrap = tc.bootstrap }), withRecoverIfExists(func(*api.ClusterSpec) {})
		tc.status.CurrentPrimary = "c-1"
		before.Status, after.Status = tc.status, tc.status
		refused := slices.ContainsFunc(Update(before, after), func(e *field.Error) bool { return e.Field == recoverIfExistsPath.String() })
		if refused != tc.refused {
			t.Errorf("enabling it on a Cluster that was %s: refused %t, want %t", name, refused, tc.refused)
		}
	}
}

func TestDisablingRecoverIfExistsWarnsUntilThereIsData(t *testing.T) {
	before, after := withRecoverIfExists(func(*api.ClusterSpec) {}), withRecoverIfExists(func(s *api.ClusterSpec) { s.Bootstrap.RecoverIfExists.Enabled = false })
	for primary, want := range map[string]int{"": 1, "c-1": 0} {
		if before.Status.CurrentPrimary = primary; len(NewAdvice(before, after)) != want {
			t.Errorf("with the primary %q: %q", primary, NewAdvice(before, after))
		}
	}
}

func TestAnExplicitRecoveryWarnsOfTheUnusedSecret(t *testing.T) {
	before := withRecoverIfExists(func(*api.ClusterSpec) {})
	after := withRecoverIfExists(func(s *api.ClusterSpec) {
		s.Bootstrap = &api.BootstrapConfiguration{Recovery: &api.RecoveryConfiguration{}}
	})
	if before.Status.CurrentPrimary = ""; len(abandonedArchive(before, after)) != 1 {
		t.Error("no warning")
	}
}

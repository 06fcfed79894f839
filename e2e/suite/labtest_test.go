package suite

import (
	"os"
	"testing"

	"cnmsql.co/operator/e2e/internal/labtest"
)

func TestMain(m *testing.M) { os.Exit(labtest.Main(m)) }

// The short names of what this package uses from labtest.

type (
	feature     = labtest.Feature
	pageExample = labtest.PageExample
)

const (
	accountsWithin     = labtest.AccountsWithin
	archiveVariable    = labtest.ArchiveVariable
	featureBackup      = labtest.FeatureBackup
	featureCluster     = labtest.FeatureCluster
	featureFailover    = labtest.FeatureFailover
	featureGroup       = labtest.FeatureGroup
	featureMaintenance = labtest.FeatureMaintenance
	featureMariaDB     = labtest.FeatureMariaDB
	featureOperations  = labtest.FeatureOperations
	featureOperator    = labtest.FeatureOperator
	featureReplica     = labtest.FeatureReplica
	featureSecurity    = labtest.FeatureSecurity
	ledgerTable        = labtest.LedgerTable
	readyWithin        = labtest.ReadyWithin
	replicaWithin      = labtest.ReplicaWithin
)

var (
	appPassword        = labtest.AppPassword
	asRoot             = labtest.AsRoot
	asRootInPod        = labtest.AsRootInPod
	ask                = labtest.Ask
	asked              = labtest.Asked
	atOnce             = labtest.AtOnce
	awaitApplied       = labtest.AwaitApplied
	awaitReplicaReason = labtest.AwaitReplicaReason
	awaitRotation      = labtest.AwaitRotation
	awaitSuccessor     = labtest.AwaitSuccessor
	becomesTrue        = labtest.BecomesTrue
	bothFlavors        = labtest.BothFlavors
	changeDry          = labtest.ChangeDry
	changeSpec         = labtest.ChangeSpec
	codeBlocks         = labtest.CodeBlocks
	conditionMessage   = labtest.ConditionMessage
	contain            = labtest.Contain
	create             = labtest.Create
	createReady        = labtest.CreateReady
	discard            = labtest.Discard
	early              = labtest.Early
	endpoints          = labtest.Endpoints
	enforced           = labtest.Enforced
	environment        = labtest.Environment
	expectAnswer       = labtest.ExpectAnswer
	expectEqual        = labtest.ExpectEqual
	expectNothingLost  = labtest.ExpectNothingLost
	expectTurns        = labtest.ExpectTurns
	expendablePrimary  = labtest.ExpendablePrimary
	explainFailure     = labtest.ExplainFailure
	explainReplica     = labtest.ExplainReplica
	groupContainer     = labtest.GroupContainer
	groupIsWhole       = labtest.GroupIsWhole
	groupIsolate       = labtest.GroupIsolate
	groupMembers       = labtest.GroupMembers
	groupStatus        = labtest.GroupStatus
	growthStorage      = labtest.GrowthStorage
	incidentSession    = labtest.IncidentSession
	jsonMerge          = labtest.JSONMerge
	killOperator       = labtest.KillOperator
	labNodes           = labtest.LabNodes
	loadServer         = labtest.LoadServer
	logStatus          = labtest.LogStatus
	made               = labtest.Made
	makePrimary        = labtest.MakePrimary
	matchesLedger      = labtest.MatchesLedger
	must               = labtest.Must
	named              = labtest.Named
	namespace          = labtest.Namespace
	needNodes          = labtest.NeedNodes
	newBucket          = labtest.NewBucket
	newPassword        = labtest.NewPassword
	noteDiscarded      = labtest.NoteDiscarded
	noteUninstalled    = labtest.NoteUninstalled
	onlyMySQL          = labtest.OnlyMySQL
	operatorMetrics    = labtest.OperatorMetrics
	pageExamples       = labtest.PageExamples
	pair               = labtest.Pair
	patch              = labtest.Patch
	plugin             = labtest.Plugin
	pod                = labtest.Pod
	podUIDs            = labtest.PodUIDs
	primaryWhenStopped = labtest.PrimaryWhenStopped
	queryRow           = labtest.QueryRow
	readSecret         = labtest.ReadSecret
	ready              = labtest.Ready
	recoveredKeys      = labtest.RecoveredKeys
	recreatedPods      = labtest.RecreatedPods
	remove             = labtest.Remove
	replica            = labtest.Replica
	replicasOf         = labtest.ReplicasOf
	restoreOnce        = labtest.RestoreOnce
	rolloutReaches     = labtest.RolloutReaches
	secretOf           = labtest.SecretOf
	secretValue        = labtest.SecretValue
	setUpS3            = labtest.SetUpS3
	startWriter        = labtest.StartWriter
	startWriterOn      = labtest.StartWriterOn
	status             = labtest.Status
	statusShows        = labtest.StatusShows
	storageClaim       = labtest.StorageClaim
	tested             = labtest.Tested
	tryAs              = labtest.TryAs
	tryPatch           = labtest.TryPatch
	withProfile        = labtest.WithProfile
	writeMore          = labtest.WriteMore
	writePassword      = labtest.WritePassword
)

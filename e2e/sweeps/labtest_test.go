package sweeps

import (
	"os"
	"testing"

	"cnmsql.co/operator/e2e/internal/labtest"
)

func TestMain(m *testing.M) { os.Exit(labtest.Main(m)) }

// The short names of what this package uses from labtest.

const (
	featureBackup     = labtest.FeatureBackup
	featureCluster    = labtest.FeatureCluster
	featureFailover   = labtest.FeatureFailover
	featureGroup      = labtest.FeatureGroup
	featureOperations = labtest.FeatureOperations
	featureOperator   = labtest.FeatureOperator
	featureReplica    = labtest.FeatureReplica
	ledgerTable       = labtest.LedgerTable
	readyWithin       = labtest.ReadyWithin
	replicaWithin     = labtest.ReplicaWithin
)

var (
	appPassword        = labtest.AppPassword
	asRoot             = labtest.AsRoot
	asRootInPod        = labtest.AsRootInPod
	ask                = labtest.Ask
	asked              = labtest.Asked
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
	endpoints          = labtest.Endpoints
	environment        = labtest.Environment
	expectAnswer       = labtest.ExpectAnswer
	expectNothingLost  = labtest.ExpectNothingLost
	expectTurns        = labtest.ExpectTurns
	expendablePrimary  = labtest.ExpendablePrimary
	explainFailure     = labtest.ExplainFailure
	explainReplica     = labtest.ExplainReplica
	extended           = labtest.Extended
	groupContainer     = labtest.GroupContainer
	groupIsWhole       = labtest.GroupIsWhole
	groupIsolate       = labtest.GroupIsolate
	groupMembers       = labtest.GroupMembers
	growthStorage      = labtest.GrowthStorage
	incidentSession    = labtest.IncidentSession
	jsonMerge          = labtest.JSONMerge
	killOperator       = labtest.KillOperator
	labNodes           = labtest.LabNodes
	loadServer         = labtest.LoadServer
	matchesLedger      = labtest.MatchesLedger
	must               = labtest.Must
	named              = labtest.Named
	needNodes          = labtest.NeedNodes
	newBucket          = labtest.NewBucket
	newPassword        = labtest.NewPassword
	onlyMySQL          = labtest.OnlyMySQL
	operatorMetrics    = labtest.OperatorMetrics
	pair               = labtest.Pair
	patch              = labtest.Patch
	plugin             = labtest.Plugin
	pod                = labtest.Pod
	podUIDs            = labtest.PodUIDs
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
	startWriter        = labtest.StartWriter
	startWriterOn      = labtest.StartWriterOn
	status             = labtest.Status
	statusShows        = labtest.StatusShows
	storageClaim       = labtest.StorageClaim
	tested             = labtest.Tested
	withProfile        = labtest.WithProfile
	writeMore          = labtest.WriteMore
	writePassword      = labtest.WritePassword
)

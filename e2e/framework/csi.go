package framework

import (
	"context"
	"os"
	"sync"
	"testing"
)

// LocalStorageClass is the lab's default class.
const LocalStorageClass = "local-path"

// The classes that InstallCSI installs; see e2e/lab/manifests/csi.yaml. The lab's default class cannot snapshot or expand.
const (
	// CSIDriver is the driver of these classes.
	CSIDriver = "csi.lab.local"
	// CSIStorageClass has XFS volumes, which expand while they are in use.
	CSIStorageClass = "lab-csi"
	// CSIExt4StorageClass has ext4 volumes, which expand only while they are unused.
	CSIExt4StorageClass = "lab-csi-ext4"
	// CSISnapshotClass is the default VolumeSnapshotClass. Its parameter readyAfter makes a snapshot ready 3 s after it is cut.
	CSISnapshotClass = "lab-csi"
)

// installingCSI makes parallel tests take turns.
var installingCSI sync.Mutex

// InstallCSI installs the CSI driver, the snapshot controller and their classes, unless the lab has them. The first call on
// a machine compiles them.
func (l Lab) InstallCSI(ctx context.Context) error {
	installingCSI.Lock()
	defer installingCSI.Unlock()
	_, err := run(ctx, nil, l.Script, "csi")
	return err
}

// InstallCSI is Lab.InstallCSI on the lab that make e2e names in CNMSQL_LAB. It skips the test if there is none.
func InstallCSI(tb testing.TB) {
	tb.Helper()
	lab := Lab{Script: os.Getenv("CNMSQL_LAB")}
	if lab.Script == "" {
		tb.Skip("no lab: CNMSQL_LAB is not set; make e2e sets it")
	}
	if err := lab.InstallCSI(tb.Context()); err != nil {
		tb.Fatal(err)
	}
}

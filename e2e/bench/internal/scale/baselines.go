package scale

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"

	api "cnmsql.co/operator/api/v1alpha1"
)

const (
	// byHand names the baselines' directory on a volume, and their object in the store.
	byHand = "by-hand"
	// streams is the number of concurrent requests of a baseline.
	streams = 4
)

// onReplicaVolume calls use with a path on a replica's volume, and then removes it. Reads and writes
// have separate limits, so a copy to that path is as fast as one to a scratch volume.
func (l *life) onReplicaVolume(ctx context.Context, use func(replica, dir string) error) error {
	_, replica, err := l.roles(ctx)
	if err != nil {
		return err
	}
	volume, err := l.monitor.volumeOf(replica)
	if err != nil {
		return err
	}
	dir := filepath.Join(volume, byHand)
	return errors.Join(use(replica, dir), os.RemoveAll(dir), trim(volume))
}

// backUpByHand is the backup's baseline: a local copy on a replica, tar, zstd and an upload.
func (l *life) backUpByHand(ctx context.Context, f figures) error {
	return l.onReplicaVolume(ctx, func(replica, dir string) error {
		started := time.Now()
		if err := l.copyLocally(ctx, replica); err != nil {
			return err
		}
		f["clone s"] = time.Since(started).Seconds()
		pack := exec.CommandContext(ctx, "bash", "-o", "pipefail", "-c", `tar -C "$0" -c . | zstd -3`, dir)
		pack.Stderr = l.out
		packed, err := pack.StdoutPipe()
		if err := errors.Join(err, pack.Start()); err != nil {
			return err
		}
		info, err := l.store.client.PutObject(ctx, l.store.bucket.Name, byHand, packed, -1,
			minio.PutObjectOptions{PartSize: 16 * mebibyte, NumThreads: streams, ConcurrentStreamParts: true})
		f[figureWork], f[figureStored] = time.Since(started).Seconds(), float64(info.Size)/mebibyte
		return errors.Join(err, packed.Close(), pack.Wait(), l.store.bucket.Remove(ctx, byHand))
	})
}

func (l *life) copyLocally(ctx context.Context, pod string) error {
	const target = volumePath + "/" + byHand
	if l.flavor.Name == api.FlavorMySQL {
		return l.e.SQL(ctx, key(pod), l.name, "CLONE LOCAL DATA DIRECTORY = '"+target+"'")
	}
	password, err := l.rootPassword(ctx)
	if err != nil {
		return err
	}
	_, err = l.e.Kubectl(ctx, "-n", namespace, "exec", pod, "-c", "mysql", "--", "mariadb-backup", "--no-defaults", "--backup",
		"--socket=/run/cnmsql/mysql.sock", "--user=root", "--password="+password, "--target-dir="+target)
	return err
}

// download is the recovery's baseline: it copies the backup's objects to a volume, as they are stored.
func (l *life) download(ctx context.Context, f figures) error {
	objects, err := l.store.bucket.Objects(ctx, "")
	var names []string
	for name := range objects {
		if strings.Contains(name, l.backupID) {
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return errors.Join(err, fmt.Errorf("the store has no object of backup %s", l.backupID))
	}
	return l.onReplicaVolume(ctx, func(_, dir string) error {
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return err
		}
		started := time.Now()
		err := inParallel(streams, len(names), func(n int) error { return l.store.save(ctx, names[n], filepath.Join(dir, fmt.Sprint(n))) })
		f[figureWork] = time.Since(started).Seconds()
		return err
	})
}

// save copies an object to a file on disk.
func (s *store) save(ctx context.Context, name, path string) error {
	object, err := s.client.GetObject(ctx, s.bucket.Name, name, minio.GetObjectOptions{})
	if err != nil {
		return err
	}
	defer func() { _ = object.Close() }()
	file, err := os.Create(path)
	if err != nil {
		return err
	}
	_, err = io.Copy(file, object)
	return errors.Join(err, file.Sync(), file.Close())
}

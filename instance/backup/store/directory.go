package store

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"strings"
	"syscall"
	"time"

	"cnmsql.co/operator/internal/protocol"
)

const (
	// temporaryPrefix begins the name of a file that is still being written. No key has such a name.
	temporaryPrefix = ".cnmsql-tmp-"
	// abandonedAfter is the age at which a temporary file is taken to be that of a killed writer.
	abandonedAfter = time.Hour
)

// directory keeps each object in a file. Several processes may use one directory at once. All access goes through
// os.Root, so not even a symbolic link leads out of it.
type directory struct{ path string }

// NewDirectory returns the store in an existing directory.
func NewDirectory(root string) Store { return directory{root} }

func (d directory) open(ctx context.Context) (*os.Root, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	root, err := os.OpenRoot(d.path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, protocol.Failf(protocol.CauseBucketNotFound, "the store's directory %s does not exist; check that the volume is mounted", d.path)
	}
	return root, fileFailure("opening", d.path, err)
}

func (d directory) Put(ctx context.Context, key string, data []byte, o PutOptions) error {
	return d.write(ctx, key, bytes.NewReader(data), o.Immutable)
}

func (d directory) write(ctx context.Context, key string, data io.Reader, immutable bool) error {
	if err := CheckKey(key); err != nil {
		return err
	}
	root, err := d.open(ctx)
	if err != nil {
		return err
	}
	defer func() { _ = root.Close() }()
	return fileFailure("writing", key, writeFile(root, key, data, immutable))
}

func writeFile(root *os.Root, key string, data io.Reader, immutable bool) error {
	temporary := path.Join(path.Dir(key), temporaryPrefix+rand.Text())
	f, err := create(root, temporary)
	if err != nil {
		return err
	}
	defer func() { _ = root.Remove(temporary) }()
	if _, err = io.Copy(f, data); err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return err
	}
	if immutable {
		err = publishOnce(root, temporary, key)
	} else {
		err = root.Rename(temporary, key)
	}
	if err != nil {
		return err
	}
	return syncParents(root, key)
}

// create retries because a concurrent Delete may remove a directory while it is empty.
func create(root *os.Root, name string) (f *os.File, err error) {
	for range 100 {
		if err = root.MkdirAll(path.Dir(name), 0o770); err == nil {
			f, err = root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o660)
		}
		if !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrExist) {
			break
		}
	}
	return f, err
}

// publishOnce uses a hard link, which cannot replace a file. Without hard links, as on SMB, it checks and then renames.
func publishOnce(root *os.Root, temporary, key string) error {
	if root.Link(temporary, key) == nil {
		return nil
	}
	present, err := digest(root, key)
	if errors.Is(err, fs.ErrNotExist) {
		return root.Rename(temporary, key)
	}
	if err != nil {
		return err
	}
	ours, err := digest(root, temporary)
	if err == nil && !bytes.Equal(ours, present) {
		return exists(key)
	}
	return err
}

func digest(root *os.Root, name string) ([]byte, error) {
	f, err := root.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	h := sha256.New()
	_, err = io.Copy(h, f)
	return h.Sum(nil), err
}

// syncParents syncs every level, because another writer may have created one and not yet synced it.
func syncParents(root *os.Root, name string) error {
	for name != "." {
		name = path.Dir(name)
		f, err := root.Open(name)
		if err == nil {
			err = errors.Join(f.Sync(), f.Close())
		}
		// Some network filesystems cannot sync a directory.
		if err != nil && !absent(err) && !errors.Is(err, syscall.EINVAL) && !errors.Is(err, errors.ErrUnsupported) {
			return err
		}
	}
	return nil
}

func (d directory) Get(ctx context.Context, key string, r Range) (io.ReadCloser, error) {
	if err := CheckRead(key, r); err != nil {
		return nil, err
	}
	root, err := d.open(ctx)
	if err != nil {
		return nil, err
	}
	defer func() { _ = root.Close() }()
	f, err := root.Open(key)
	if absent(err) {
		return nil, missing(key)
	}
	if err != nil {
		return nil, fileFailure("reading", key, err)
	}
	info, err := f.Stat()
	if err == nil && info.IsDir() {
		err = missing(key)
	}
	if err == nil {
		_, err = f.Seek(min(r.Offset, info.Size()), io.SeekStart)
	}
	if err != nil {
		f.Close()
		return nil, fileFailure("reading", key, err)
	}
	return limited(f, r.Length), nil
}

func (d directory) Delete(ctx context.Context, key string) error {
	if err := CheckKey(key); err != nil {
		return err
	}
	root, err := d.open(ctx)
	if err != nil {
		return err
	}
	defer func() { _ = root.Close() }()
	if info, err := root.Lstat(key); absent(err) || err == nil && info.IsDir() {
		return nil
	}
	if err := root.Remove(key); err != nil && !absent(err) {
		return fileFailure("deleting", key, err)
	}
	for dir := path.Dir(key); dir != "." && removeIfEmpty(root, dir); {
		dir = path.Dir(dir)
	}
	return fileFailure("deleting", key, syncParents(root, key))
}

// removeIfEmpty also removes abandoned temporary files, once few other files remain.
func removeIfEmpty(root *os.Root, dir string) bool {
	if info, err := root.Lstat(dir); err != nil || !info.IsDir() {
		return false
	}
	f, err := root.Open(dir)
	if err != nil {
		return false
	}
	defer f.Close()
	names, _ := f.Readdirnames(64) // on an error the directory stays
	for _, name := range names {
		if !strings.HasPrefix(name, temporaryPrefix) {
			continue
		}
		if info, err := root.Lstat(path.Join(dir, name)); err == nil && time.Since(info.ModTime()) > abandonedAfter {
			_ = root.Remove(path.Join(dir, name))
		}
	}
	return root.Remove(dir) == nil
}

func absent(err error) bool { return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) }

// fileFailure classifies an error of the filesystem and drops the random name of the temporary file from it.
func fileFailure(doing, name string, err error) error {
	if err == nil || protocol.CauseOf(err) != protocol.CauseOther {
		return err
	}
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		err = errno
	} else if p, ok := errors.AsType[*fs.PathError](err); ok {
		err = p.Err
	}
	cause, remedy := protocol.CauseStoreUnreachable, ""
	switch {
	case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT):
		cause, remedy = protocol.CauseStoreFull, "; enlarge the volume or shorten retentionPolicy"
	case errors.Is(err, fs.ErrPermission), errors.Is(err, syscall.EROFS):
		cause, remedy = protocol.CauseStoreAccessDenied, "; check the volume's owner, permissions and access mode"
	}
	return protocol.Failf(cause, "%s %s on the store's volume: %v%s", doing, name, err, remedy)
}

package replicacluster

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/storage/file"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// connectionList is the file in which MariaDB lists its named connections.
const connectionList = "multi-master.info"

// DiscardChannel removes the channels of both feeds from the files of a stopped MariaDB server. It does nothing on MySQL.
//
// MariaDB does not flush those files, and does not start if a power loss has damaged them. It would discard the relay log
// anyway.
func DiscardChannel(d *flavor.Dialect, dataDir, logDir string) error {
	if !d.IsMariaDB() {
		return nil
	}
	if err := unlist(filepath.Join(dataDir, connectionList)); err != nil {
		return fmt.Errorf("removing the source channel: %w", err)
	}
	for _, dir := range []string{dataDir, logDir} {
		names, err := file.Names(dir, func(e fs.DirEntry) bool { return !e.IsDir() && ofChannel(e.Name()) })
		if err != nil {
			return fmt.Errorf("removing the source channel: %w", err)
		}
		for _, name := range names {
			if err := os.Remove(filepath.Join(dir, name)); err != nil {
				return fmt.Errorf("removing the source channel: %w", err)
			}
		}
	}
	return nil
}

// channels are those of a connection and of an archive.
var channels = []string{ChannelName, flavor.RecoveryChannel}

func ofChannel(name string) bool {
	return slices.ContainsFunc(channels, func(channel string) bool { return strings.Contains(name, "-"+channel+".") })
}

func unlist(path string) error {
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	lines := slices.Collect(strings.Lines(string(text)))
	kept := slices.DeleteFunc(slices.Clone(lines), func(line string) bool {
		return slices.Contains(channels, strings.TrimSpace(line)) || strings.Contains(line, "\x00")
	})
	if len(kept) == len(lines) {
		return nil
	}
	return file.Replace(path, []byte(strings.Join(kept, "")), 0o600)
}

// settingsFile is where MariaDB stores the channel's settings, with the password in clear text.
const settingsFile = "master-" + ChannelName + ".info"

// linkSettings makes MariaDB create the settings of a new channel in memory. They need not last: see DiscardChannel.
func (c *Connection) linkSettings() error {
	if !c.sql.d.IsMariaDB() || c.o.MemoryDir == "" {
		return nil
	}
	if err := file.MemoryDir(c.o.MemoryDir); err != nil {
		return err
	}
	link, target := filepath.Join(c.o.DataDir, settingsFile), filepath.Join(c.o.MemoryDir, settingsFile)
	return errors.Join(os.RemoveAll(link), os.RemoveAll(target), os.Symlink(target, link))
}

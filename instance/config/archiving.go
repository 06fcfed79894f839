package config

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"cnmsql.co/operator/instance/storage/file"
	"cnmsql.co/operator/instance/storage/volume"
	"cnmsql.co/operator/internal/mysql/mycnf"
)

// The archiving section of my.cnf follows the Cluster at once and is in no hash: its options are also set in the
// running server, so they never call for a restart.

// withoutArchiving is the my.cnf that is hashed and compared.
func withoutArchiving(text string) string { return mycnf.WithArchiving(text, mycnf.Archiving{}) }

// SetArchiving updates the section in an existing my.cnf. It reports whether the file has ever had the section while
// this process ran.
func (c *Configurer) SetArchiving(a mycnf.Archiving) (bool, error) {
	c.writing.Lock()
	defer c.writing.Unlock()
	before, err := os.ReadFile(c.File())
	if err == nil {
		err = c.replace(string(before), mycnf.WithArchiving(string(before), a))
	}
	if err != nil {
		return false, fmt.Errorf("updating my.cnf: %w", err)
	}
	return c.archived, nil
}

// write stores my.cnf with the Cluster's archiving section, or with the previous one if the Cluster is unknown.
func (c *Configurer) write(text string) error {
	c.writing.Lock()
	defer c.writing.Unlock()
	stored, err := os.ReadFile(c.File())
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	before := string(stored)
	if cluster := c.Cluster(); cluster != nil {
		return c.replace(before, mycnf.WithArchiving(text, volume.LogsArchived(cluster)))
	}
	return c.replace(before, text+before[len(withoutArchiving(before)):])
}

// replace writes my.cnf if it changes. c.writing is held.
func (c *Configurer) replace(before, after string) error {
	c.archived = c.archived || before != withoutArchiving(before) || after != withoutArchiving(after)
	if before == after {
		return nil
	}
	return file.Replace(c.File(), []byte(after), 0o640)
}

package rotation

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"cnmsql.co/operator/instance/storage/file"
)

// publisher offers passwords to kubectl cnmsql mysql, for which the mounted Secrets may be a minute late. Each is a link
// to a file in this process's memory, so it is on no disk and out of reach of other containers.
type publisher struct {
	dir       string
	passwords map[string]string
	files     map[string]*os.File
}

// newPublisher removes the links of an earlier process.
func newPublisher(dir string) (*publisher, error) {
	p := &publisher{dir: dir, passwords: map[string]string{}, files: map[string]*os.File{}}
	if err := errors.Join(os.RemoveAll(dir), os.MkdirAll(dir, 0o700)); err != nil {
		return p, fmt.Errorf("preparing %s: %w", dir, err)
	}
	return p, nil
}

// publish tries each password once.
func (p *publisher) publish(account, password string) error {
	if p.passwords[account] == password {
		return nil
	}
	p.passwords[account] = password
	f, err := file.InMemory(password)
	if err != nil {
		return err
	}
	link := filepath.Join(p.dir, account)
	if err = os.Symlink(fmt.Sprintf("/proc/%d/fd/%d", os.Getpid(), f.Fd()), link+".new"); err == nil {
		err = os.Rename(link+".new", link)
	}
	if err != nil {
		_ = f.Close()
		return fmt.Errorf("linking the password of %s: %w", account, err)
	}
	if old := p.files[account]; old != nil {
		_ = old.Close()
	}
	p.files[account] = f
	return nil
}

func (p *publisher) close() {
	_ = os.RemoveAll(p.dir)
	for _, f := range p.files {
		_ = f.Close()
	}
}

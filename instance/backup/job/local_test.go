package job_test

import (
	"database/sql"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"filippo.io/age"
	. "github.com/onsi/gomega"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/local"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
)

// printedCommand matches a command in the instructions of a local restore.
var printedCommand = regexp.MustCompile(`(?m)^    (.*)$`)

// restored is a directory whose instructions a test follows.
type restored struct {
	t        *testing.T
	dir      string
	commands []string
}

func restoreLocally(t *testing.T, q local.Request) restored {
	t.Helper()
	q.Dir = filepath.Join(shortDir(t), "it's new")
	result, err := local.Restore(t.Context(), q)
	check(t, err)
	r := restored{t: t, dir: q.Dir}
	for _, m := range printedCommand.FindAllStringSubmatch(result.Instructions, -1) {
		r.commands = append(r.commands, m[1])
	}
	return r
}

// command expands a printed command as a shell would.
func (r restored) command(line string) mysqld.Command {
	words := strings.Fields(strings.TrimSuffix(line, "&"))
	var args []string
	for _, word := range words[1:] {
		if files, _ := filepath.Glob(filepath.Join(r.dir, word)); len(files) > 0 {
			args = append(args, files...)
		} else {
			args = append(args, word)
		}
	}
	c := mysqltest.Command(mysqltest.Root(r.t), "usr/bin/"+words[0], args...)
	if strings.HasSuffix(line, "&") {
		c = mysqltest.MysqldWith(mysqltest.Root(r.t), args...)
	}
	log := mysqltest.Log(r.t, words[0])
	c.Dir, c.Output = r.dir, func(line string) { log.Info(line) }
	return c
}

// run runs commands that are joined by &&. Each may end with a redirection.
func (r restored) run(line string) {
	r.t.Helper()
	for stage := range strings.SplitSeq(strings.TrimSuffix(line, " &&"), " && ") {
		stage, input, reads := strings.Cut(stage, " < ")
		stage, output, writes := strings.Cut(stage, " > ")
		c := r.command(stage)
		var err error
		if reads {
			c.Stdin, err = os.Open(filepath.Join(r.dir, input))
		} else if writes {
			c.Stdout, err = os.Create(filepath.Join(r.dir, output))
		}
		check(r.t, err)
		r.t.Cleanup(func() { _, _ = c.Stdin.Close(), c.Stdout.Close() })
		p, err := mysqltest.Reaper().Start(c)
		check(r.t, err)
		if exit, err := p.Wait(r.t.Context()); err != nil || exit.Code != 0 {
			r.t.Fatalf("%s: %v %v", stage, exit, err)
		}
	}
}

// follow runs the instructions of a data directory.
func (r restored) follow() *sql.DB {
	r.t.Helper()
	p, err := mysqltest.Reaper().Start(r.command(r.commands[0]))
	check(r.t, err)
	r.t.Cleanup(func() { _ = p.Kill(); <-p.Gone() })
	password := regexp.MustCompile(`password=(.*)`).FindSubmatch(read(r.t, filepath.Join(r.dir, "my.cnf")))[1]
	db, err := sql.Open("mysql", "cnmsql_restored:"+string(password)+"@unix("+r.dir+"/data/mysql.sock)/")
	check(r.t, err)
	r.t.Cleanup(func() { _ = db.Close() })
	NewWithT(r.t).Eventually(db.Ping, 2*time.Minute, 100*time.Millisecond).Should(Succeed())
	for _, line := range r.commands[1:] {
		r.run(line)
	}
	return db
}

func TestALocalRestoreRunsOnAPlainServerAsItsInstructionsSay(t *testing.T) {
	mysqltest.Extended(t)
	identity, err := age.GenerateX25519Identity()
	check(t, err)
	g, s := NewWithT(t), newSource(t, protocol.Store{Directory: t.TempDir(), EncryptionKey: identity.String()}, nil)
	s.session(t, "CREATE DATABASE app", "CREATE TABLE app.t (id int PRIMARY KEY, b longblob)", "INSERT INTO app.t VALUES (1, 'a')")
	s.backup(t, "full")
	s.session(t, "INSERT INTO app.t VALUES (2, 'b')")
	differential := s.backupJob(t, "later")
	differential.Backup.Differential = true
	g.Expect(runJob(t.Context(), t, differential).Backup).To(HaveField("BaseID", "full"))
	s.session(t, "INSERT INTO app.t VALUES (3, REPEAT(x'00ff', 50000))", "FLUSH BINARY LOGS", "ALTER TABLE app.t ADD c int", "CREATE USER later",
		"CREATE TRIGGER app.g BEFORE INSERT ON app.t FOR EACH ROW SET NEW.c = 1", "UPDATE app.t SET c = id")
	want, _ := dumpOf(t, s.db)
	target := protocol.Target{Kind: protocol.TargetGTID, GTIDs: executed(t, s.db)}
	g.Expect(s.logicalBackup(t, "dump").Failure).To(BeNil())
	s.session(t, "DROP TABLE app.t")
	s.archive(t)

	g.Expect(local.List(t.Context(), s.destination.Store, "", "")).To(HaveExactElements(And(
		HaveField("Cluster", "shop"), HaveField("Catalog.Backups", HaveLen(2)), HaveField("Catalog.Logical", HaveExactElements(HaveField("Unusable", BeNil()))))))
	q := local.Request{Store: s.destination.Store, Cluster: "shop", Target: &target}
	physical := restoreLocally(t, q)
	db := physical.follow()
	requireDump(t, db, want)

	_, err = db.ExecContext(t.Context(), "DROP DATABASE app")
	check(t, err)
	logical := restoreLocally(t, local.Request{Store: q.Store, Cluster: "shop", BackupID: "dump"})
	for _, name := range []string{"my.cnf", "data"} { // the connection options and the socket
		check(t, os.Symlink(filepath.Join(physical.dir, name), filepath.Join(logical.dir, name)))
	}
	for _, line := range logical.commands {
		logical.run(strings.Replace(line, " ", " --defaults-file=my.cnf ", 1))
	}
	requireDump(t, db, want)

	q.Dir = physical.dir
	g.Expect(local.Restore(t.Context(), q)).Error().To(MatchError(ContainSubstring("not empty")))
	q.Dir = t.TempDir()
	part := filepath.Join(q.Store.Directory, "shop", "archive-1", format.ChunkKey(s.index.Writer, s.chunks-2))
	damaged := read(t, part)
	damaged[len(damaged)-1]++
	check(t, os.WriteFile(part, damaged, 0o600))
	g.Expect(local.Restore(t.Context(), q)).Error().To(HaveOccurred())
	g.Expect(os.ReadDir(q.Dir)).To(BeEmpty())
	q.Store.EncryptionKey = ""
	_, err = local.Restore(t.Context(), q)
	g.Expect(protocol.CauseOf(err)).To(Equal(protocol.CauseWrongEncryptionKey))
}

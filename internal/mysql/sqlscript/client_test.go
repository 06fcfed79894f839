package sqlscript_test

import (
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/sqlscript"
)

// In these scripts, each § becomes a numbered word. The clients drop some comments and white space, so a statement is
// identified by the numbered words in it. It need not be valid. The package comment lists the deliberate differences.
var awkwardScripts = []string{
	"§; §\n\n§",
	"§ ';§' \";§\" `;§` 'it''s;§';\n§;",
	"§ '\\';§' '\\\\'; § `\\`; §",
	"§ '\nDELIMITER x\n;§';§",
	"§ 'a\\\n';§; §",
	"§; § ';\n§;",
	"§; § /* ;\n;",
	"-- it's\n§ /* ; ' */ § # ;\n§; §--1; § --\n§; § --\t;\n§",
	"§\n--x;§\n§;§",
	"§ /*/ ; */ § /**/; § 2*/* ; */3; §",
	"/*!40101 § ';' */;\n§",
	"/*!40101 §; § */;\n§",
	"§ /*M!100100 ; */ §;\n§",
	"§ /*! § /* ; */ a */ §; §;\n§;", // the mariadb client drops the a
	"§ /*! §\n/* ; */ § */ §; §;\n§;",
	"§ /*+ ; */ §; §",
	"§ /*+ ' */ §; § '; §",
	"§ /*+ # */ §; §\n§;",
	"DELIMITER $$\n§; §$$\n  delimiter ;\n§;§",
	"delimiter '//'\r\n§;§//\r\n§//\r\n",
	"DELIMITER //\n§ /* a *///§ /*! § *///§",
	"DELIMITER ;;\n§;§;;§;;;§",
	"DELIMITER $$ more\n§;§$$§",
	"DELIMITER go\n§ ago § GO §",
	"DELIMITER #\n§;§#§",
	"DELIMITER /*!*/;\n§;§/*!*/;\n§\n/*!*/;",
	"DELIMITER\n§;§",
	"-- a\nDELIMITER $$\n§;§$$§",
	"/* a */\nDELIMITER $$\n§;§$$§",
	"§; -- a\nDELIMITER $$\n§;§$$§",
	"\\d $$\n§;§$$§",
	"§ (\ndelimiter INT);§",
	"use mysql\n§;\nUSE mysql; §",
	"§\\G §\\g § \\N; §",
	"§ LANGUAGE JAVASCRIPT AS $$ §; § $$; §",
	"§ LANGUAGE JAVASCRIPT AS\n$a$ §;\n $$ ' § $a$; §",
	"§ a$$ §; § b$c$; §",
	"SET sql_mode = 'NO_BACKSLASH_ESCAPES';\n§ '\\'; §;\nSET sql_mode = DEFAULT;\n§ '\\';§'; §",
	"SET sql_mode = 'ANSI_QUOTES';\n§ \"\\\"; § \"; §",
	"SET sql_mode = 'ANSI';\n§ \"\\\"; § \"; §",
	"SET GLOBAL sql_mode = 'NO_BACKSLASH_ESCAPES';\nDO '§\\';§\\'';\nSET @@global.sql_mode = DEFAULT;\n§",
}

func TestStatementsEndWhereTheRealClientEndsThem(t *testing.T) {
	mysqltest.Extended(t)
	server := mysqltest.Start(t, "script", mysqltest.Options{})
	if _, err := server.Control(t).Exec("SET GLOBAL read_only = 0, GLOBAL max_user_connections = 0"); err != nil {
		t.Fatal(err)
	}
	server.Exec(t, "CREATE USER script@localhost", "GRANT SELECT, SUPER ON *.* TO script@localhost")
	scripts := slices.Clone(awkwardScripts)
	if !mysqltest.IsMySQL(t) {
		scripts = append(scripts, "--x;§\n§;§", "--x'\n§;§';§")
	}
	for seed := range uint64(40) {
		scripts = append(scripts, generateScript(seed))
	}
	for _, script := range scripts {
		for n := 0; strings.Contains(script, "§"); n++ {
			script = strings.Replace(script, "§", fmt.Sprint("w", n), 1)
		}
		scanner := sqlscript.NewScanner(strings.NewReader(script))
		scanner.MariaDBComments = mysqltest.Dialect(t).Scripts().MariaDBComments
		var scanned []string
		for s, err := scanner.Next(); err == nil; s, err = scanner.Next() {
			scanned = append(scanned, string(s.SQL))
		}
		if sent := sentByClient(t, server, script); !slices.Equal(identify(scanned), identify(sent)) {
			t.Errorf("%q:\nscanner %q\n client %q\n   sent %q", script, identify(scanned), identify(sent), sent)
		}
	}
}

var numberedWord = regexp.MustCompile(`w\d+`)

func identify(statements []string) (identities []string) {
	for _, s := range statements {
		if words := numberedWord.FindAllString(s, -1); words != nil {
			identities = append(identities, strings.Join(words, " "))
		}
	}
	return identities
}

// generateScript fills quotes and comments with the marks of other ones, under changing delimiters and modes.
func generateScript(seed uint64) string {
	random := rand.New(rand.NewPCG(seed, 0))
	pick := func(choices ...string) string { return choices[random.IntN(len(choices))] }
	noise := func() (text string) {
		for range random.IntN(5) {
			text += pick(";", "$$", "//", "'", `"`, "`", `\`, `\g`, "#", "-- ", "/*", "*/", "\n", "é", " ")
		}
		return text
	}
	var script strings.Builder
	delimiter, escapes := ";", true
	quoted := func(quote string) string {
		if escapes && quote != "`" {
			return quote + strings.NewReplacer(`\`, `\\`, quote, pick(quote, `\`)+quote).Replace(noise()) + "§" + quote
		}
		return quote + "§" + strings.ReplaceAll(noise(), quote, quote+quote) + quote
	}
	for range 25 {
		switch random.IntN(8) {
		case 0:
			delimiter = pick(";", ";;", "$$", "//", "|")
			script.WriteString("\nDELIMITER " + delimiter + "\n")
		case 1:
			mode := pick("", "NO_BACKSLASH_ESCAPES")
			escapes = mode == ""
			script.WriteString("SET sql_mode = '" + mode + "'" + delimiter + "\n")
		}
		for range random.IntN(5) {
			script.WriteString(pick("§", "§--1", "§;§", quoted("'"), quoted(`"`), quoted("`"), "/*!50000 "+quoted("'")+" */",
				"/* "+strings.ReplaceAll(noise(), "*/", "* /")+" */", pick("#", "-- ")+strings.ReplaceAll(noise(), "\n", "")+"\n"))
			script.WriteString(pick(" ", "\t", "\n", "\r\n"))
		}
		script.WriteString("§" + pick(delimiter, delimiter, `\g`, `\G`) + pick("", " ", "\n"))
	}
	return script.String()
}

// sentByClient runs a script with the server's own client, and returns the queries on its connection. The general log
// would not do: there, the server has split them again.
func sentByClient(t *testing.T, server *mysqltest.Server, script string) []string {
	t.Helper()
	socket := filepath.Join(server.Dir, "relay.sock")
	listener, err := net.Listen("unix", socket)
	if err != nil {
		t.Fatal(err)
	}
	recorded := make(chan []string, 1)
	go func() { recorded <- relay(listener, server.Socket) }()
	options := []string{"--skip-ssl"}
	if mysqltest.IsMySQL(t) {
		options = []string{"--ssl-mode=DISABLED", "--loose-commands"} // MySQL 9 ignores \g by default
	}
	args := mysqltest.Command(server.Root, "usr/bin/mysql", "--no-defaults", "--socket="+socket, "--user=script",
		"--force", "--default-character-set=utf8mb4").Args
	client := exec.CommandContext(t.Context(), args[0], slices.Concat(args[1:], options)...)
	client.Stdin = strings.NewReader(script)
	output, err := client.CombinedOutput()
	listener.Close()
	queries := <-recorded
	if len(queries) == 0 {
		t.Fatalf("%q: the client sent nothing (%v): %s", script, err, output)
	}
	return queries
}

// relay connects one client to the server, and returns its COM_QUERY packets.
func relay(listener net.Listener, socket string) (queries []string) {
	const comQuery = 3
	client, err := listener.Accept()
	if err != nil {
		return nil
	}
	defer client.Close()
	server, err := net.Dial("unix", socket)
	if err != nil {
		return nil
	}
	defer server.Close()
	go io.Copy(client, server)
	for in := io.TeeReader(client, server); ; {
		var header [4]byte // length and sequence number
		if _, err := io.ReadFull(in, header[:]); err != nil {
			return queries
		}
		packet := make([]byte, int(header[0])|int(header[1])<<8|int(header[2])<<16)
		if n, _ := io.ReadFull(in, packet); n > 0 && header[3] == 0 && packet[0] == comQuery {
			queries = append(queries, string(packet[1:n]))
		}
	}
}

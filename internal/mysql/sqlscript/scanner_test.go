package sqlscript_test

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"cnmsql.co/operator/internal/mysql/sqlscript"
)

func TestAScriptIsSplitAsByTheMySQLClient(t *testing.T) {
	long := strings.Repeat("x;", 100_000)
	for name, tc := range map[string]struct {
		script string
		want   []string // line:SQL
	}{
		"empty":                           {"", nil},
		"only comments":                   {"-- a;\n# b;\n/* c;\n */ ;;\n--x;", nil},
		"no final delimiter":              {"a; b\n\nc", []string{"1:a", "1:b\n\nc"}},
		"quotes":                          {"a ';' \";\" `;` 'it''s;';\nb;", []string{"1:a ';' \";\" `;` 'it''s;'", "2:b"}},
		"escapes":                         {`a '\';' '\\'; b ` + "`\\`; c", []string{`1:a '\';' '\\'`, "1:b `\\`", "1:c"}},
		"quote over lines":                {"a '\nDELIMITER x\n;';b", []string{"1:a '\nDELIMITER x\n;'", "3:b"}},
		"comments":                        {"-- it's\na /* ; ' */ b # ;\nc; d--1;", []string{"2:a /* ; ' */ b # ;\nc", "3:d--1"}},
		"version comment":                 {"/*!40101 SET a=';' */;\nb", []string{"1:/*!40101 SET a=';' */", "2:b"}},
		"delimiter block":                 {"DELIMITER $$\nBEGIN a; END$$\n  delimiter ;\nb;", []string{"2:BEGIN a; END", "4:b"}},
		"quoted delimiter, CRLF":          {"delimiter '//'\r\na;//\r\nb//\r\n", []string{"2:a;", "3:b"}},
		"mysqlbinlog":                     {"DELIMITER /*!*/;\nuse `a`/*!*/;\nb\n/*!*/;", []string{"2:use `a`", "3:b"}},
		"column named delimiter":          {"a (\ndelimiter INT);b", []string{"1:a (\ndelimiter INT)", "2:b"}},
		"use without a delimiter":         {"use a\nb;\nUSE c; d", []string{"1:use a", "2:b", "3:USE c", "3:d"}},
		"comments that a client misreads": {"a /* /*! */; b /* /*/; c /*+\n; */ --\x01;\nd", []string{"1:a /* /*! */", "1:b /* /*/", "1:c /*+\n; */ --\x01;\nd"}},
		"delimiter within a line":         {"a; DELIMITER $$\nb;c$$", []string{"1:a", "2:b;c"}},
		"dollar quotes":                   {"LANGUAGE a AS $$ ;\n' $$; $b$; c", []string{"1:LANGUAGE a AS $$ ;\n' $$", "2:$b$", "2:c"}},
		"global sql_mode":                 {`SET GLOBAL sql_mode = NO_BACKSLASH_ESCAPES; '\';'`, []string{"1:SET GLOBAL sql_mode = NO_BACKSLASH_ESCAPES", `1:'\';'`}},
		"an alias with dollars":           {"language; a AS $a$; b", []string{"1:language", "1:a AS $a$", "1:b"}},
		"a statement's sql_mode":          {`SET STATEMENT sql_mode=NO_BACKSLASH_ESCAPES FOR a; '\';'`, []string{"1:SET STATEMENT sql_mode=NO_BACKSLASH_ESCAPES FOR a", `1:'\';'`}},
		"byte order mark":                 {"\ufeffDELIMITER $$\na;b$$", []string{"2:a;b"}},
		"go commands":                     {`a\G b\g`, []string{"1:a", "1:b"}},
		"unclosed quote":                  {`a; b '\`, []string{"1:a", `1:b '\`}},
		"long line":                       {"a '" + long + "';b", []string{"1:a '" + long + "'", "1:b"}},
		"no backslash escapes": {
			`SET sql_mode = 'NO_BACKSLASH_ESCAPES'; a '\'; SET @@sql_mode = @old; b '\';'`,
			[]string{"1:SET sql_mode = 'NO_BACKSLASH_ESCAPES'", `1:a '\'`, "1:SET @@sql_mode = @old", `1:b '\';'`},
		},
	} {
		t.Run(name, func(t *testing.T) {
			var got []string
			var raw strings.Builder
			scanner := sqlscript.NewScanner(iotest.OneByteReader(strings.NewReader(tc.script)))
			for {
				s, err := scanner.Next()
				if err != nil {
					break
				}
				raw.Write(s.Raw)
				if len(s.SQL) > 0 {
					got = append(got, fmt.Sprintf("%d:%s", s.Line, s.SQL))
				}
			}
			if !slices.Equal(got, tc.want) {
				t.Errorf("got %.200q, want %.200q", got, tc.want)
			}
			if raw.String() != tc.script {
				t.Errorf("the pieces add up to %.200q", raw.String())
			}
		})
	}
}

func TestAStatementThatAReadErrorCutsShortIsNotReturned(t *testing.T) {
	broken := errors.New("broken")
	scanner := sqlscript.NewScanner(io.MultiReader(strings.NewReader("a;\nDELETE FROM t\n"), iotest.ErrReader(broken)))
	if s, err := scanner.Next(); err != nil || string(s.Raw) != "a;\n" {
		t.Fatalf("got %q, %v", s.Raw, err)
	}
	if s, err := scanner.Next(); !errors.Is(err, broken) {
		t.Errorf("got %q, %v", s.Raw, err)
	}
}

func TestAssignmentsToSystemVariablesAreFound(t *testing.T) {
	for sql, want := range map[string]string{
		"SET @@SESSION.SQL_LOG_BIN= 0":               "0",
		"/*!50000 set a = 1, sql_log_bin := 'off'*/": "off",
		"SET @sql_log_bin = 0":                       "",
		"SET @old = @@SESSION.SQL_LOG_BIN":           "",
		"UPDATE t SET sql_log_bin = 0":               "",
		"SET sql_log_bin =":                          "",
	} {
		if got, _ := (sqlscript.Statement{SQL: []byte(sql)}).Assigned("sql_log_bin"); got.Text != want {
			t.Errorf("%s: got %q, want %q", sql, got.Text, want)
		}
	}
}

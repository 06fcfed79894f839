package dumpfilter

import (
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"
)

func passedOn(script string) (string, error) {
	out, err := io.ReadAll(New(strings.NewReader(script), Options{Heartbeat: true, Skipping: func(string, int) {}}))
	return string(out), err
}

func TestADumpThatIsCutAnywhereFailsAfterItsWholeStatements(t *testing.T) {
	const header, trailer = "-- MySQL dump 1", "-- Dump completed"
	statements := []string{"UPDATE t SET a = 1.5\nWHERE i = 1;", "INSERT INTO t VALUES ('a;\n-- Dump completed'), (2);", "DELETE FROM t /* ; */ WHERE i = 3;"}
	dump := header + "0.13\n" + strings.Join(statements, "\n") + "\n" + trailer
	for n := len(header); n < len(dump); n++ {
		out, err := passedOn(dump[:n])
		out = strings.TrimSpace(out)
		last := out[strings.LastIndex(out, "\n")+1:]
		whole := strings.HasPrefix(last, "--") || out == "" || slices.ContainsFunc(statements, func(s string) bool { return strings.HasSuffix(out, s) })
		if err == nil || !whole {
			t.Errorf("cut to %q: passed on %q with the error %v; want whole statements and an error", dump[:n], out, err)
		}
	}
	if out, err := passedOn(dump); out != dump || err != nil {
		t.Errorf("the whole dump: got %q and %v, want it unchanged", out, err)
	}
}

func TestALastStatementWithoutItsDelimiter(t *testing.T) {
	for _, tc := range []struct {
		script, want string
		refused      bool
	}{
		{"SELECT 1\n", "SELECT 1\n", false},
		{"DO 1;\nquit\n", "DO 1;\n", false},
		{"DO 1;\n-- the end", "DO 1;\n-- the end", false},
		{"SELECT 1", "", true},
		{"DELETE FROM t\n", "", true},
		{"DO 1;\nSELECT a FROM t\n", "DO 1;\n", true},
		{"DO 1;\n/* DO 2;\n", "DO 1;\n", true},
	} {
		out, err := passedOn(tc.script)
		if _, refused := errors.AsType[*Refusal](err); out != tc.want || refused != tc.refused {
			t.Errorf("%q: got %q and %v, want %q and refused %t", tc.script, out, err, tc.want, tc.refused)
		}
	}
}

func TestAScriptLoadsHoweverItWasSaved(t *testing.T) {
	const script = "INSERT INTO t VALUES ('\u00e9\U0001F600');\r\n\r\n"
	var little, big []byte
	for _, unit := range utf16.Encode([]rune("\ufeff" + script)) {
		high, low := byte(unit>>8), byte(unit&0xff)
		little, big = append(little, low, high), append(big, high, low)
	}
	for name, saved := range map[string]string{"UTF-8 with a mark": "\ufeff" + script, "UTF-16LE": string(little), "UTF-16BE": string(big)} {
		if out, err := passedOn(saved); out != script || err != nil {
			t.Errorf("%s: got %q and %v, want %q", name, out, err, script)
		}
	}
	const binary = "INSERT INTO t VALUES (_binary '\xff\xfe\xe9');\n"
	if out, err := passedOn(binary); out != binary || err != nil {
		t.Errorf("binary data: got %q and %v, want it unchanged", out, err)
	}
}

func TestACompressedScriptIsRefusedWithTheRemedy(t *testing.T) {
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	if _, err := io.WriteString(w, "DO 1;\n"); err != nil || w.Close() != nil {
		t.Fatal("compressing:", err)
	}
	if out, err := passedOn(packed.String()); out != "" || err == nil || !strings.Contains(err.Error(), "gunzip") {
		t.Errorf("got %q and %v, want nothing and a refusal that names gunzip", out, err)
	}
}

func TestADumpDoesNotDropTheOperatorsDatabase(t *testing.T) {
	const kept = "CREATE DATABASE /*!32312 IF NOT EXISTS*/ `heartbeat`;\n"
	if out, err := passedOn("/*!40000 DROP DATABASE IF EXISTS `heartbeat`*/;\n" + kept); out != "\n"+kept || err != nil {
		t.Errorf("got %q and %v, want only the CREATE", out, err)
	}
}

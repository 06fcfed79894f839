package scale

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"time"
)

type logLine struct {
	pod, text string
	at        time.Time
}

type logFile struct {
	file *os.File
	// rest is a line without its end.
	pod, rest string
}

// podLogs reads the kubelet's log files. It keeps them open, because a Job's Pod is deleted as soon as it ends.
type podLogs struct {
	kept  io.Writer
	files map[string]*logFile
}

func (p podLogs) follow(pod, dir string) {
	for _, path := range glob(dir, "*", "*.log") {
		if p.files[path] != nil {
			continue
		}
		if file, err := os.Open(path); err == nil {
			p.files[path] = &logFile{file: file, pod: pod}
		}
	}
}

// read returns the new lines.
func (p podLogs) read() (lines []logLine) {
	for path, f := range p.files {
		_, gone := os.Stat(path)
		added, _ := io.ReadAll(f.file)
		texts := strings.Split(f.rest+string(added), "\n")
		f.rest = texts[len(texts)-1]
		for _, text := range texts[:len(texts)-1] {
			fields := strings.SplitN(text, " ", 4) // time, stream, tag, text
			at, _ := time.Parse(time.RFC3339Nano, fields[0])
			line := logLine{f.pod, fields[len(fields)-1], at}
			lines = append(lines, line)
			_, _ = fmt.Fprintln(p.kept, line.pod, line.text)
		}
		if gone != nil {
			f.file.Close()
			delete(p.files, path)
		}
	}
	return lines
}

// perPod joins what describe returns for the lines of each Pod.
func perPod(lines []logLine, describe func([]logLine) []string) (texts []string) {
	pods := map[string][]logLine{}
	for _, l := range lines {
		pods[l.pod] = append(pods[l.pod], l)
	}
	for _, pod := range slices.Sorted(maps.Keys(pods)) {
		for _, text := range describe(pods[pod]) {
			texts = append(texts, pod+": "+text)
		}
	}
	return texts
}

func lastLines(lines []logLine) []string {
	return perPod(lines, func(lines []logLine) (texts []string) {
		for _, l := range lines[max(0, len(lines)-8):] {
			texts = append(texts, fmt.Sprintf("%.400s", l.text))
		}
		return texts
	})
}

// profile returns a line for each Pod, with the second of the step at which it began each stage.
func profile(lines []logLine, started time.Time) []string {
	const mostStages = 16
	return perPod(lines, func(lines []logLine) []string {
		var stages []string
		previous := ""
		for _, l := range lines {
			if name := stageOf(l.text); name != "" && name != previous && len(stages) < mostStages {
				stages, previous = append(stages, fmt.Sprintf("%.1f %s", l.at.Sub(started).Seconds(), name)), name
			}
		}
		if stages == nil {
			return nil
		}
		return []string{strings.Join(stages, " > ")}
	})
}

// stageOf returns the stage that a log line begins, if any. That of a clone names the donor.
func stageOf(text string) string {
	var l struct{ Logger, Msg, Step, Host, Level, Code string }
	_ = json.Unmarshal([]byte(text), &l)
	fromServer := l.Code != "" || l.Level != "info"
	if l.Step != "" || l.Logger != "provision" || fromServer {
		return l.Step
	}
	donor, _, _ := strings.Cut(l.Host, ".")
	return strings.TrimSpace(fmt.Sprintf("%.40s %s", l.Msg, donor))
}

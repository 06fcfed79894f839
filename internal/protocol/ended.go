package protocol

import "strings"

// bootMark precedes a manager's Boot in its container's termination message.
const bootMark = "instance manager "

// EndedMessage returns the line that identifies the manager process of a terminated container. The kubelet shows it as
// the termination message.
func EndedMessage(boot string) string { return bootMark + boot + "\n" }

// EndedBoot splits a termination message into the manager's Boot, or "" if it has none, and the rest. The kubelet may
// prepend its own text, and truncates a long message at the start.
func EndedBoot(message string) (boot, rest string) {
	before, after, ok := strings.Cut(message, bootMark)
	if !ok {
		return "", message
	}
	boot, after, _ = strings.Cut(after, "\n")
	return strings.TrimSpace(boot), before + after
}

package view

import (
	"strings"
	"time"
)

// Screen describes the output that a text is formatted for.
type Screen struct {
	// Now is the reference time for ages.
	Now time.Time
	// Width is the number of columns; 0 for unlimited.
	Width int
	// ASCII is true if the screen can show only ASCII.
	ASCII bool
}

// ascii replaces the drawing characters. A replacement in the middle of a row has the width of the original.
var ascii = strings.NewReplacer("├─", "|-", "└─", "`-", "✗", "!", "✓", " ", "·", "-", "→", "->", "…", "...")

// Fit adapts a text to the screen.
func (s Screen) Fit(text string) string {
	if s.ASCII {
		text = ascii.Replace(text)
	}
	return fit(text, s.Width)
}

package view

import (
	"strings"
	"time"
)

// Screen is what a text is written for.
type Screen struct {
	// Now is what ages are counted to.
	Now time.Time
	// Width is how many columns there are; 0 for as many as it takes.
	Width int
	// ASCII tells that it shows no other characters.
	ASCII bool
}

// ascii is what stands for the characters that we draw with. Those that stand in the middle of a row are as wide as what they replace.
var ascii = strings.NewReplacer("├─", "|-", "└─", "`-", "✗", "!", "✓", " ", "·", "-", "→", "->", "…", "...")

// Fit makes a text one that the screen can show.
func (s Screen) Fit(text string) string {
	if s.ASCII {
		text = ascii.Replace(text)
	}
	return fit(text, s.Width)
}

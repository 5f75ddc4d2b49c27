package cli

import "github.com/mattn/go-runewidth"

// screen measures text in columns. The library's default depends on the locale: in East Asian
// ones, "…" and "°" count as two columns, which would change the output that scripts read.
var screen = &runewidth.Condition{StrictEmojiNeutral: true}

// Cut truncates a text to a number of columns.
func Cut(text string, maxWidth int) string { return screen.Truncate(text, maxWidth, "…") }

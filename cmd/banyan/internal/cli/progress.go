package cli

import (
	"fmt"
	"io"
	"os"
	"strings"

	"banyan/store/backup"

	"golang.org/x/term"
)

// Progress is a status line that is overwritten in place. Without a terminal it shows nothing.
type Progress struct {
	To    io.Writer // where progress is written; nil to show none
	shown int
}

// Progress returns a progress indicator.
func (c *Invocation) Progress() *Progress {
	if file, is := c.Errs.(*os.File); is && term.IsTerminal(int(file.Fd())) {
		return &Progress{To: file}
	}
	return &Progress{}
}

// Show replaces the line.
func (p *Progress) Show(text string) {
	if p.To == nil {
		return
	}
	text = Clean(text)
	_, _ = fmt.Fprint(p.To, "\r", text, strings.Repeat(" ", max(0, p.shown-screen.StringWidth(text))))
	p.shown = screen.StringWidth(text)
}

// End clears the line.
func (p *Progress) End() {
	if p.To != nil && p.shown > 0 {
		_, _ = fmt.Fprint(p.To, "\r", strings.Repeat(" ", p.shown), "\r")
	}
	p.shown = 0
}

// Of shows the progress of a backup or a restore.
func (p *Progress) Of(progress backup.Progress) {
	text := progress.Doing
	if progress.Total > 0 {
		text = fmt.Sprintf("%s %s of %s", progress.Doing, BytesText(progress.Done), BytesText(progress.Total))
	}
	p.Show(text)
}

// BytesText formats a byte count with a decimal prefix.
func BytesText(n int64) string {
	const unit = 1000
	if n < unit {
		return fmt.Sprintf("%d B", n)
	}
	value, names := float64(n)/unit, "kMGTPE"
	for value >= unit && len(names) > 1 {
		value, names = value/unit, names[1:]
	}
	return fmt.Sprintf("%.1f %cB", value, names[0])
}

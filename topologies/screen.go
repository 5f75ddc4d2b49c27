package topologies

import (
	"io"
	"os"
	"strings"

	"golang.org/x/term"
)

// screen is the demo's output.
type screen struct {
	out      io.Writer
	terminal bool // it can be redrawn
	colours  bool
	fd       int
	open     bool // the alternate screen is active
}

func newScreen(out io.Writer) *screen {
	s := &screen{out: out}
	if file, is := out.(*os.File); is {
		s.fd = int(file.Fd())
		s.terminal = term.IsTerminal(s.fd) && os.Getenv("TERM") != "dumb"
	}
	s.colours = s.terminal && os.Getenv("NO_COLOR") == "" // see no-color.org
	return s
}

// size returns the terminal's size in characters.
func (s *screen) size() (width, height int) {
	const usualWidth, usualHeight = 100, 40
	if !s.terminal {
		return usualWidth, usualHeight
	}
	width, height, err := term.GetSize(s.fd)
	if err != nil || width < 1 || height < 1 {
		return usualWidth, usualHeight
	}
	return width, height
}

// Control sequences, see ECMA-48 and xterm's list.
const (
	enterAltScreen = "\x1b[?1049h\x1b[?25l" // also hides the cursor
	leaveAltScreen = "\x1b[?25h\x1b[?1049l"
	home           = "\x1b[H"
	clearLine      = "\x1b[K"
	clearScreen    = "\x1b[J"
	resetStyle     = "\x1b[0m"

	bold   = "\x1b[1m"
	dim    = "\x1b[2m"
	red    = "\x1b[31m"
	green  = "\x1b[32m"
	yellow = "\x1b[33m"
)

func (s *screen) paint(colour, text string) string {
	if !s.colours || text == "" {
		return text
	}
	return colour + text + resetStyle
}

// frame prints lines, over the previous frame if the output is a terminal. It uses one write, to
// avoid flicker.
func (s *screen) frame(lines []string, width int) error {
	var text strings.Builder
	if s.terminal {
		if !s.open {
			s.open = true
			text.WriteString(enterAltScreen)
		}
		text.WriteString(home)
	}
	for i, line := range lines {
		if s.terminal {
			if i > 0 {
				text.WriteString("\r\n")
			}
			text.WriteString(clip(line, width) + clearLine)
		} else {
			text.WriteString(strings.TrimRight(line, " ") + "\n")
		}
	}
	if s.terminal {
		text.WriteString(clearScreen)
	} else {
		text.WriteString("\n")
	}
	_, err := io.WriteString(s.out, text.String())
	return err
}

// clip truncates a line to the window's width. Control sequences do not count.
func clip(line string, width int) string {
	shown, inside := 0, false
	for i, c := range line {
		switch {
		case c == '\x1b':
			inside = true
		case inside:
			inside = c != 'm'
		case shown == width:
			return line[:i] + resetIfStyled(line[:i])
		default:
			shown++
		}
	}
	return line
}

func resetIfStyled(line string) string {
	if strings.Contains(line, "\x1b") {
		return resetStyle
	}
	return ""
}

// close leaves the alternate screen. It ignores errors, since the terminal may be gone.
func (s *screen) close() {
	if s.open {
		s.open = false
		_, _ = io.WriteString(s.out, leaveAltScreen)
	}
}

package logfile

import (
	"bytes"
	"strings"

	"banyan/internal/text/dialect"
	"banyan/model"
)

// containerLine is one line of a container's log, as its runtime writes it:
//
//	2026-01-15T13:10:01.000000001Z stderr F content                      CRI; P marks a partial line
//	{"log":"content\n","stream":"stderr","time":"2026-01-15T13:10:01Z"}  Docker's json-file
type containerLine struct {
	time, stream, content string
	attributes            string // Docker's labels: a JSON object and whatever follows it
	header                int    // bytes before the content
	partial               bool   // the stream's next line continues this one
}

const (
	dockerStart = `{"log":"`
	dockerPiece = 16 << 10 // Docker splits lines at this length
)

// parseContainerLine splits a line into its parts. It returns false if no container runtime wrote it.
func parseContainerLine(line string) (w containerLine, isWrapped bool) {
	if strings.HasPrefix(line, dockerStart) {
		return parseDockerLine(line)
	}
	stream, partial, header := criHeader(line)
	if header == 0 {
		return w, false
	}
	stamp, _, _ := strings.Cut(line, " ")
	return containerLine{time: stamp, stream: streams[stream], content: line[header:], header: header, partial: partial}, true
}

var streams = [...]string{"stdout", "stderr"}

// criHeader reads "TIME STREAM TAG ". header is its length, or 0 if the line has none.
func criHeader[T string | []byte](line T) (stream int, partial bool, header int) {
	const shortest, longest = len("2026-01-15T13:10:01Z"), len("2026-01-15T13:10:01.123456789+01:00")
	if len(line) < shortest || line[4] != '-' || line[10] != 'T' {
		return 0, false, 0
	}
	at := shortest
	for at < len(line) && at < longest && line[at] != ' ' {
		at++
	}
	rest := line[at:]
	hasTag := len(rest) >= 9 && (rest[8] == 'P' || rest[8] == 'F')
	tagContinues := len(rest) > 9 && rest[9] != ' ' && rest[9] != '\n'
	if !hasTag || tagContinues {
		return 0, false, 0
	}
	switch string(rest[:8]) {
	case " stdout ":
	case " stderr ":
		stream = 1
	default:
		return 0, false, 0
	}
	return stream, rest[8] == 'P', min(at+10, len(line))
}

func parseDockerLine(line string) (w containerLine, isWrapped bool) {
	r := jsonReader{text: line, at: len(dockerStart) - 1}
	content, ok := r.string()
	rest, found := strings.CutPrefix(line[r.at:], `,"stream":"`)
	knownStream := strings.HasPrefix(rest, `stdout"`) || strings.HasPrefix(rest, `stderr"`)
	if !ok || !found || !knownStream {
		return w, false
	}
	w.stream, w.header = rest[:6], len(dockerStart)
	w.attributes, _ = strings.CutPrefix(rest[7:], `,"attrs":`)
	at := strings.LastIndex(rest, `,"time":"`)
	if at < 0 {
		return w, false
	}
	if w.time, rest, _ = strings.Cut(rest[at+len(`,"time":"`):], `"`); strings.TrimSpace(rest) != "}" {
		return w, false
	}
	w.content, found = strings.CutSuffix(content, "\n")
	w.partial = !found && len(line) >= dockerPiece
	return w, true
}

// openStreams records, for stdout and stderr, whether the last line was partial.
type openStreams [len(streams)]bool

func (o *openStreams) any() bool { return o[0] || o[1] }

// track updates the state with the next line, and returns that line's stream.
func (o *openStreams) track(line []byte) (stream int) {
	stream, partial, header := criHeader(line)
	if header == 0 && bytes.HasPrefix(line, []byte(dockerStart)) {
		if bytes.Contains(line, []byte(`","stream":"stderr"`)) {
			stream = 1
		}
		if len(line) >= dockerPiece {
			w, _ := parseDockerLine(string(line))
			partial = w.partial
		}
	} else if header == 0 {
		*o = openStreams{} // not a runtime's line, so no continuation is expected any more
	}
	o[stream] = partial
	return stream
}

// separate splits a unit in which stdout and stderr are interleaved into one unit per event. It
// returns nil for a unit of one stream. The results must be recorded together, because the read
// position cannot lie between them.
func (f *framing) separate(unit []byte) (units [][]byte) {
	if !f.containers || f.lineLength(unit) == len(unit) {
		return nil
	}
	var open, seen openStreams
	for line := range bytes.Lines(unit) {
		seen[open.track(line)] = true
	}
	if !seen[0] || !seen[1] {
		return nil
	}
	open = openStreams{}
	last := [...]int{-1, -1} // index in units of each stream's last entry
	for line := range bytes.Lines(unit) {
		continued := open
		stream := open.track(line)
		if last[stream] < 0 || !continued[stream] && f.starts(line) {
			last[stream] = len(units)
			units = append(units, nil)
		}
		units[last[stream]] = append(units[last[stream]], line...)
	}
	return units
}

// unwrap joins the contents of the container lines of one event. It also returns the first line.
func unwrap(text string) (content string, first containerLine, isWrapped bool) {
	line, rest, more := strings.Cut(text, "\n")
	if first, isWrapped = parseContainerLine(line); !isWrapped || !more {
		return first.content, first, isWrapped
	}
	var joined strings.Builder
	joined.WriteString(first.content)
	for w := first; more; joined.WriteString(w.content) {
		if !w.partial {
			joined.WriteByte('\n')
		}
		line, rest, more = strings.Cut(rest, "\n")
		if w, isWrapped = parseContainerLine(line); !isWrapped {
			w = containerLine{content: line}
		}
	}
	return joined.String(), first, true
}

// container parses the lines of a container runtime, and their content as auto does. It uses the
// runtime's time, because the program's own may lack a zone.
func (c *lineParser) container(text string, e *model.Event, out *fields) bool {
	content, w, isWrapped := unwrap(text)
	if !isWrapped {
		return false
	}
	at, ok := c.iso(w.time)
	if !ok {
		return false
	}
	e.Message = dialect.Plain(strings.TrimSuffix(content, "\r"))
	if e.Message != "" {
		c.autoUnwrapped(e.Message, e, out)
	}
	e.Time = at
	out.set("stream", model.String(w.stream))
	if strings.HasPrefix(w.attributes, "{") {
		r := newJSONReader(w.attributes, out)
		r.object("attrs.", 0)
	}
	return true
}

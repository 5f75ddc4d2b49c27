package logfile

import (
	"bytes"
	"strings"

	"banyan/logging/dialect"
	"banyan/model"
)

// wrapped is one line of a container's log, as its runtime writes it:
//
//	2026-01-15T13:10:01.000000001Z stderr F content                      CRI; P marks a partial line
//	{"log":"content\n","stream":"stderr","time":"2026-01-15T13:10:01Z"}  Docker's json-file
type wrapped struct {
	time, stream, content string
	attributes            string // Docker's labels: a JSON object and whatever follows it
	header                int    // bytes before the content
	partial               bool   // the stream's next line continues this one
}

const (
	dockerStart = `{"log":"`
	dockerPiece = 16 << 10 // Docker splits lines at this length
)

// wrapping takes a line apart; is tells whether a runtime wrote it.
func wrapping(line string) (w wrapped, is bool) {
	if strings.HasPrefix(line, dockerStart) {
		return dockerWrapping(line)
	}
	stream, partial, header := criHeader(line)
	if header == 0 {
		return w, false
	}
	stamp, _, _ := strings.Cut(line, " ")
	return wrapped{time: stamp, stream: streams[stream], content: line[header:], header: header, partial: partial}, true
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

func dockerWrapping(line string) (w wrapped, is bool) {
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

// openStreams says for stdout and stderr whether the last line was partial.
type openStreams [len(streams)]bool

func (o *openStreams) any() bool { return o[0] || o[1] }

// note takes account of the next line and returns its stream.
func (o *openStreams) note(line []byte) (stream int) {
	stream, partial, header := criHeader(line)
	if header == 0 && bytes.HasPrefix(line, []byte(dockerStart)) {
		if bytes.Contains(line, []byte(`","stream":"stderr"`)) {
			stream = 1
		}
		if len(line) >= dockerPiece {
			w, _ := dockerWrapping(string(line))
			partial = w.partial
		}
	} else if header == 0 {
		*o = openStreams{} // not a runtime's line: nothing waits for its continuation any more
	}
	o[stream] = partial
	return stream
}

// separate divides a unit in which stdout and stderr take turns into one unit per event. It returns
// nil for a unit of one stream. They are recorded together, since a mark cannot lie between them.
func (f *framing) separate(unit []byte) (units [][]byte) {
	if !f.containers || f.line(unit) == len(unit) {
		return nil
	}
	var open, seen openStreams
	for line := range bytes.Lines(unit) {
		seen[open.note(line)] = true
	}
	if !seen[0] || !seen[1] {
		return nil
	}
	open = openStreams{}
	last := [...]int{-1, -1} // index in units of each stream's last entry
	for line := range bytes.Lines(unit) {
		continued := open
		stream := open.note(line)
		if last[stream] < 0 || !continued[stream] && f.starts(line) {
			last[stream], units = len(units), append(units, nil)
		}
		units[last[stream]] = append(units[last[stream]], line...)
	}
	return units
}

// unwrap returns what the container wrote in the lines of one event, and the first of those lines.
func unwrap(text string) (content string, first wrapped, is bool) {
	line, rest, more := strings.Cut(text, "\n")
	if first, is = wrapping(line); !is || !more {
		return first.content, first, is
	}
	var joined strings.Builder
	joined.WriteString(first.content)
	for w := first; more; joined.WriteString(w.content) {
		if !w.partial {
			joined.WriteByte('\n')
		}
		line, rest, more = strings.Cut(rest, "\n")
		if w, is = wrapping(line); !is {
			w = wrapped{content: line}
		}
	}
	return joined.String(), first, true
}

// container reads the lines of a container runtime, and their content as auto does. The runtime's
// time counts, since the program's own may lack a zone.
func (c *clock) container(text string, e *model.Event, add *fields) bool {
	content, w, is := unwrap(text)
	if !is {
		return false
	}
	at, ok := c.iso(w.time)
	if !ok {
		return false
	}
	e.Message = dialect.Plain(strings.TrimSuffix(content, "\r"))
	if e.Message != "" {
		c.content(e.Message, e, add)
	}
	e.Time = at
	add.set("stream", model.String(w.stream))
	if strings.HasPrefix(w.attributes, "{") {
		r := newJSONReader(w.attributes, add)
		r.object("attrs.", 0)
	}
	return true
}

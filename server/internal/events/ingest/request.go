package ingest

import (
	"strings"

	"banyan/internal/text/charset"
	"banyan/model"
)

// maxRecords limits a plain JSON request. Vector's batch of 10 MB has fewer, at 40 bytes a record.
const maxRecords = 250_000

// rereadMargin limits the work spent on broken records: the bytes scanned for them may exceed the
// request's length by this much. An unclosed record can extend over all later lines before it
// fails, and so can each of those lines.
const rereadMargin = 1 << 20

// request decodes plain JSON record by record, and sets the unusable records aside.
type request struct {
	plainLogs
	unusable unusable
	reread   int // bytes that were read as part of a broken record
}

// decodeRequest returns the usable records as events, and the others. Its only error is errTooMany.
func decodeRequest(text string, cfg *Config) (*request, error) {
	r := &request{plainLogs: plainLogs{scanner: scanner{in: charset.WithoutMark(text)}, cfg: cfg, bytesLeft: cfg.memoryLimit()}}
	inArray := r.beginsArray()
	if inArray {
		r.at++
	}

	for c := r.peek(); r.at < len(r.in); c = r.peek() {
		switch {
		case c == ',':
			r.at++
		case c == ']' && inArray:
			r.at++
			inArray = false
		case r.records() == maxRecords || r.bytesLeft <= 0:
			return r, errTooMany
		default:
			r.record(inArray)
		}
	}

	isEmpty := r.records() == 0 && strings.Contains(text, ",")
	if inArray && r.unusable.count == 0 || isEmpty { // the sender must learn that something is missing
		r.unusable.add(r.records()+1, "", model.Errorf(model.KindInvalid, "the JSON ends where a record is expected"))
	}
	return r, nil
}

func (r *request) records() int { return len(r.events) + r.unusable.count }

// beginsArray distinguishes an array of records from a first line such as "[INFO] starting".
func (r *request) beginsArray() bool {
	if r.peek() != '[' {
		return false
	}
	lookahead := scanner{in: r.in, at: r.at + 1}
	if lookahead.peek() == '{' {
		return true
	}

	lookahead.at = r.at
	lookahead.skip()
	lookahead.end()
	return lookahead.err == nil
}

// record consumes one record, usable or not.
func (r *request) record(inArray bool) {
	start := r.at
	err := r.add()
	if err == nil {
		return
	}

	if r.err != nil {
		end := len(r.in)
		r.reread += r.failedAt - start
		if r.reread <= len(r.in)+rereadMargin {
			end = start + brokenLength(r.in[start:], inArray)
		}
		r.scanner = scanner{in: r.in, at: end}
	}
	r.unusable.add(r.records()+1, strings.TrimRight(r.in[start:r.at], "\r\n"), err)
}

// brokenLength returns the length, at least 1, of the malformed record at the start of text.
// Consecutive lines of plain text, such as a stack trace, count as one record.
func brokenLength(text string, inArray bool) int {
	depth := 0
	quoted, escaped := false, false
	isObject := text[0] == '{' // until its first line ends; objects may follow each other in a line
	for at := range len(text) {
		switch c := text[at]; {
		case c == '\n' && !inArray:
			if beginsRecord(text[at+1:]) {
				return at + 1
			}
			isObject = false
		case escaped:
			escaped = false
		case c == '"':
			quoted = !quoted
		case quoted:
			escaped = c == '\\'
		case at > 0 && depth <= 0 && endsRecord(c, inArray, isObject):
			return at
		case c == '{' || c == '[':
			depth++
		case c == '}' || c == ']':
			depth--
		}
	}
	return len(text)
}

// endsRecord reports whether a character outside all brackets and quotes comes after a record.
func endsRecord(c byte, inArray, isObject bool) bool {
	if inArray {
		return c == ',' || c == ']'
	}
	return isObject && c == '{'
}

// beginsRecord reports whether the first line of text begins an object. An indented object must
// also end on that line; otherwise it is part of a pretty-printed record.
func beginsRecord(text string) bool {
	if strings.HasPrefix(text, "{") {
		return true
	}
	first, _, _ := strings.Cut(text, "\n")
	first = strings.TrimSpace(first)
	return strings.HasPrefix(first, "{") && strings.HasSuffix(first, "}")
}

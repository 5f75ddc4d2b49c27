package keptlog

import (
	"bytes"
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"strconv"
)

// Read visits the lines with a number above after, oldest first, until visit returns false. If
// lines cannot be written at present, it returns the reason.
func (l *Log) Read(after uint64, visit func(Entry) bool) (problem error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if after < l.last || l.last == 0 {
		l.eachStored(after, visit)
	}
	return l.problem
}

// Last returns the number of the latest line, or 0.
func (l *Log) Last() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.last
}

// Await returns when there is a line after a number, or when ctx ends.
func (l *Log) Await(ctx context.Context, after uint64) {
	l.mu.Lock()
	last, written := l.last, l.written
	l.mu.Unlock()
	if last > after {
		return
	}
	select {
	case <-written:
	case <-ctx.Done():
	}
}

func (l *Log) eachStored(after uint64, visit func(Entry) bool) {
	for _, name := range []string{olderFile, newerFile} {
		content, _ := os.ReadFile(filepath.Join(l.dir, name)) // one that is missing has no lines
		for line := range bytes.Lines(content) {
			if e, wanted := parseEntry(line, after); wanted && !visit(e) {
				return
			}
		}
	}
}

// parseEntry decodes a stored line. It skips a line that a crash has left incomplete, and one whose
// number is not above after.
func parseEntry(line []byte, after uint64) (e Entry, wanted bool) {
	number, encoded, _ := bytes.Cut(line, []byte(" "))
	e.Number, _ = strconv.ParseUint(string(number), 10, 63) // 0 if it is torn
	return e, e.Number > after && json.Unmarshal(encoded, &e.Line) == nil
}

package ingest

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/rogpeppe/go-internal/txtar"
	logs "go.opentelemetry.io/proto/otlp/logs/v1"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
)

// seeds adds the requests of an archive of examples.
func seeds(f *testing.F, name string, add func(request string)) {
	archive, err := txtar.ParseFile(name)
	if err != nil {
		f.Fatal(err)
	}
	for _, file := range archive.Files {
		if strings.HasSuffix(file.Name, ".json") {
			add(string(file.Data))
		}
	}
}

// checkBatch: each record is one event or rejected, and what is an event is a good one.
func checkBatch(t *testing.T, b *batch) {
	t.Helper()
	if len(b.events)+b.rejected != b.records || b.rejected > 0 && b.firstErr == nil {
		t.Fatalf("%d records are %d events and %d rejected", b.records, len(b.events), b.rejected)
	}
	for i := range b.events {
		if err := b.events[i].Validate(); err != nil {
			t.Fatal(err)
		}
	}
}

// FuzzProtobuf compares with the generated code: what that reads is read here, with as many records.
func FuzzProtobuf(f *testing.F) {
	f.Add([]byte{})
	f.Add(lengthField(nil, 1, lengthField(nil, 2, lengthField(nil, 2, nil))))
	f.Add(lengthField(nil, 1, lengthField(lengthField(nil, 2, lengthField(nil, 2, lengthField(nil, 5, anyWire([]any{"a", int64(1)})))), 1, pairsWire(nil, 1, []named{{"host.name", "a"}}))))
	cfg := Config{MaxBytes: 1 << 16}.validate()
	f.Fuzz(func(t *testing.T, raw []byte) {
		b := batch{bytesLeft: cfg.memoryLimit()}
		err := decodeProtobuf(string(raw), &b)
		checkBatch(t, &b)
		var data logs.LogsData
		if proto.Unmarshal(raw, &data) != nil || hasGroup(raw) {
			return
		}
		if err != nil {
			t.Fatalf("%x is refused: %v", raw, err)
		}
		records := 0
		for _, r := range data.GetResourceLogs() {
			for _, s := range r.GetScopeLogs() {
				records += len(s.GetLogRecords())
			}
		}
		if records != b.records {
			t.Fatalf("%x has %d records, not %d", raw, records, b.records)
		}
	})
}

// hasGroup reports whether there is something in it that could be a group.
func hasGroup(raw []byte) bool {
	for _, c := range raw {
		if kind := protowire.Type(c & 7); kind == protowire.StartGroupType || kind == protowire.EndGroupType {
			return true
		}
	}
	return false
}

func FuzzOTLPJSON(f *testing.F) {
	seeds(f, "testdata/otlp.txtar", func(request string) { f.Add(request) })
	cfg := Config{MaxBytes: 1 << 16}.validate()
	f.Fuzz(func(t *testing.T, text string) {
		b := batch{bytesLeft: cfg.memoryLimit()}
		err := decodeOTLPJSON(text, &b)
		checkBatch(t, &b)
		if err == nil && !json.Valid([]byte(text)) {
			t.Fatalf("%q is taken, and is not JSON", text)
		}
	})
}

func FuzzPlain(f *testing.F) {
	seeds(f, "testdata/plain.txtar", func(request string) { f.Add(request) })
	for _, text := range spelledTimes {
		f.Add(`{"Level":"warn","Timestamp":"` + text + `"}`)
	}
	cfg := Config{MaxBytes: 1 << 16}.validate()
	f.Fuzz(func(t *testing.T, text string) {
		events, err := decodePlain(text, &cfg)
		for i := range events {
			if err := events[i].Validate(); err != nil {
				t.Fatal(err)
			}
		}
		if err != nil {
			return
		}
		values := json.NewDecoder(strings.NewReader(strings.TrimPrefix(text, "\uFEFF")))
		found := 0
		for {
			var value json.RawMessage
			if err := values.Decode(&value); errors.Is(err, io.EOF) {
				break
			} else if err != nil {
				t.Fatalf("%q is taken, and is not JSON: %v", text, err)
			}
			var array []json.RawMessage
			if json.Unmarshal(value, &array) != nil {
				array = array[:0]
				found++
			}
			found += len(array)
		}
		if found != len(events) {
			t.Fatalf("%q has %d events, not %d", text, found, len(events))
		}
	})
}

// FuzzScanner compares with encoding/json: what is JSON, and what a string means.
func FuzzScanner(f *testing.F) {
	for _, text := range []string{`{"a":[1,-0.5e+3,true,false,null,"\u00e4\ud83d\udeaa\ud83dx"],"b":{}}`, `"\ud83d\u0041"`, "[1,]", "01", "-", "\"\x01\"", `"\x"`, "[", "nul"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		s := scanner{in: text}
		s.skip()
		s.end()
		if strings.Count(text, "[")+strings.Count(text, "{") < maxDepth && (s.err == nil) != json.Valid([]byte(text)) {
			t.Fatalf("%q: %v", text, s.err)
		}
		s = scanner{in: text}
		var want string
		if s.peek() != '"' || json.Unmarshal([]byte(text), &want) != nil {
			return
		}
		if got := strings.ToValidUTF8(s.text(), "\uFFFD"); utf8.ValidString(text) && got != want {
			t.Fatalf("%q is %q, not %q", text, got, want)
		}
		var written bytes.Buffer
		if err := json.Compact(&written, appendText(nil, want)); err != nil || json.Unmarshal(written.Bytes(), &want) != nil {
			t.Fatalf("%q is written as %q", want, appendText(nil, want))
		}
	})
}

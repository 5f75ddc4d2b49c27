package ingest

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"
	logs "go.opentelemetry.io/proto/otlp/logs/v1"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"banyan/model"
)

// show writes events for people.
func show(events []model.Event) string {
	var out strings.Builder
	for i := range events {
		e := &events[i]
		fmt.Fprintf(&out, "%s | %s | %s | %s | %s\n", e.Time, e.Source, e.Name, e.Severity, strings.ReplaceAll(e.Message, "\n", "\n\t"))
		for _, f := range e.Fields {
			fmt.Fprintf(&out, "  %s: %s %s\n", f.Name, f.Value.Type(), strings.ReplaceAll(f.Value.String(), "\n", "\n\t"))
		}
		if len(e.Raw) > 0 {
			fmt.Fprintf(&out, "  raw %q\n", e.Raw)
		}
	}
	return out.String()
}

// examples runs read for each request in an archive, and compares the result with the events that
// follow it there. BANYAN_UPDATE=1 rewrites those instead; review the changes.
func examples(t *testing.T, name string, read func(t *testing.T, request string) string) {
	archive, err := txtar.ParseFile(name)
	if err != nil {
		t.Fatal(err)
	}
	for i := 0; i+1 < len(archive.Files); i += 2 {
		request, want := archive.Files[i], &archive.Files[i+1]
		t.Run(request.Name, func(t *testing.T) {
			got := read(t, string(request.Data))
			if os.Getenv("BANYAN_UPDATE") != "" {
				want.Data = []byte(got)
			} else if got != string(want.Data) {
				t.Errorf("found:\n%s\nwanted:\n%s", got, want.Data)
			}
		})
	}
	if os.Getenv("BANYAN_UPDATE") != "" {
		if err := os.WriteFile(name, txtar.Format(archive), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if len(archive.Files) < 60 {
		t.Errorf("%s has %d files", name, len(archive.Files))
	}
}

func showBatch(b *batch, err error) string {
	text := show(b.events)
	if b.rejected > 0 {
		text += string(formatJSON.success(b)) + "\n"
	}
	if err != nil {
		text += "error: " + err.Error() + "\n"
	}
	return text
}

func TestOTLPExamples(t *testing.T) {
	cfg := Config{}.validate()
	examples(t, "testdata/otlp.txtar", func(t *testing.T, request string) string {
		b := batch{bytesLeft: cfg.memoryLimit()}
		text := showBatch(&b, decodeOTLPJSON(request, &b))
		again := batch{bytesLeft: cfg.memoryLimit()}
		if wire := showBatch(&again, decodeProtobuf(string(asProtobuf(t, request)), &again)); wire != text {
			t.Errorf("in protobuf it is\n%s\nin JSON\n%s", wire, text)
		}
		return text
	})
}

var idInDigits = regexp.MustCompile(`("(?:traceId|spanId)": *")([0-9a-fA-F]+)"`)

// asProtobuf encodes the same request as protobuf, with third-party code.
func asProtobuf(t *testing.T, request string) []byte {
	request = idInDigits.ReplaceAllStringFunc(request, func(found string) string {
		parts := idInDigits.FindStringSubmatch(found)
		id, err := hex.DecodeString(parts[2])
		if err != nil {
			t.Fatal(err)
		}
		return parts[1] + base64.StdEncoding.EncodeToString(id) + `"`
	})
	var data logs.LogsData // has the same fields as an ExportLogsServiceRequest
	if err := (protojson.UnmarshalOptions{DiscardUnknown: true}).Unmarshal([]byte(request), &data); err != nil {
		t.Fatal(err)
	}
	raw, err := proto.Marshal(&data)
	if err != nil {
		t.Fatal(err)
	}
	return raw
}

func TestPlainExamples(t *testing.T) {
	cfg := Config{}.validate()
	examples(t, "testdata/plain.txtar", func(_ *testing.T, request string) string {
		events, err := decodePlain(string(bytes.TrimSuffix([]byte(request), []byte("\n"))), &cfg)
		if err != nil {
			return "error: " + err.Error() + "\n"
		}
		return show(events)
	})
}

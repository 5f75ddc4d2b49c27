package ingest

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/iotest"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"banyan/internal/testing/needs"
	"banyan/model"
)

// memory is a Recorder that keeps events in memory, unless it is to fail.
type memory struct {
	mu     sync.Mutex
	parts  []int // how many events came at once
	events []model.Event
	fail   error
	after  int // so many parts that are kept
}

func (m *memory) Record(_ context.Context, events []model.Event) (int, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.fail != nil && len(m.parts) >= m.after {
		return 0, m.fail
	}
	m.parts = append(m.parts, len(events))
	kept := slices.DeleteFunc(slices.Clone(events), func(e model.Event) bool { return e.Message == "unwanted" })
	m.events = append(m.events, kept...)
	return len(kept), nil
}

type answer struct {
	status int
	header http.Header
	body   string
}

func post(h http.Handler, contentType, encoding string, body io.Reader) answer {
	r := httptest.NewRequest(http.MethodPost, "/v1/logs", body)
	r.Header.Set("Content-Type", contentType)
	r.Header.Set("Content-Encoding", encoding)
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return answer{w.Code, w.Header(), w.Body.String()}
}

func zipped(t testing.TB, text string) *bytes.Buffer {
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	if _, err := io.WriteString(w, text); err != nil || w.Close() != nil {
		t.Fatal(err)
	}
	return &out
}

const (
	inProtobuf = "application/x-protobuf"
	inJSON     = "application/json"
)

// twoRecords has a good record and one whose attribute has no name.
func twoRecords() string {
	bad := pairsWire(nil, 6, []named{{"", "x"}})
	scope := lengthField(lengthField(nil, 2, lengthField(nil, 5, anyWire("good"))), 2, bad)
	return string(lengthField(nil, 1, lengthField(nil, 2, scope)))
}

func TestOTLPAnswers(t *testing.T) {
	var counters Counters
	to := &memory{}
	h := OTLP(to, Config{Counters: &counters})

	if a := post(h, inProtobuf, "gzip", zipped(t, "")); a.status != 200 || a.body != "" || a.header.Get("Content-Type") != inProtobuf {
		t.Errorf("to a request without records: %+v", a)
	}
	if a := post(h, inJSON+"; charset=utf-8", "", strings.NewReader(`{"resourceLogs":[{"scopeLogs":[{"logRecords":[{}]}]}]}`)); a.status != 200 || a.body != "{}" || a.header.Get("Content-Type") != inJSON {
		t.Errorf("to a record in JSON: %+v", a)
	}
	a := post(h, inProtobuf, "gzip", zipped(t, twoRecords()))
	// partial_success is field 1, and in it rejected_log_records is 1 and error_message 2.
	partial, n := protowire.ConsumeBytes([]byte(a.body)[1:])
	if a.status != 200 || a.body[0] != 0x0a || n+1 != len(a.body) || string(partial[:2]) != "\x08\x01" || partial[2] != 0x12 ||
		!strings.Contains(string(partial), "1 of 2 log records were rejected; the first is record 2: ") {
		t.Errorf("to a request that is partly good: %+v", a)
	}
	a = post(h, inProtobuf, "", strings.NewReader("\x0a\xff"))
	if message, n := protowire.ConsumeBytes([]byte(a.body)[1:]); a.status != 400 || a.body[0] != 0x12 || n+1 != len(a.body) || !strings.Contains(string(message), "not a protobuf ExportLogsServiceRequest") {
		t.Errorf("to what is no message: %+v", a)
	}
	if a := post(h, inJSON, "", strings.NewReader(`{"resourceLogs":7}`)); a.status != 400 || a.body != `{"message":"byte 17 of the JSON is '7' where an array is expected"}` {
		t.Errorf("to wrong JSON: %+v", a)
	}
	if got := [3]int64{counters.Received.Load(), counters.Kept.Load(), counters.Refused.Load()}; got != [3]int64{3, 2, 3} || len(to.events) != 2 {
		t.Errorf("received, kept and refused are %v, %d events are there", got, len(to.events))
	}
}

// TestRefusals checks that temporary failures get a status that makes senders keep their events and
// retry.
func TestRefusals(t *testing.T) {
	for _, test := range []struct {
		fail   error
		status int
	}{
		{model.Errorf(model.KindExhausted, "the disk is full"), 429},
		{model.Errorf(model.KindUnavailable, "the node is stopping"), 503},
		{context.DeadlineExceeded, 503},
		{errors.New("secret detail"), 503},
		{model.Errorf(model.KindInvalid, "no"), 400},
		{model.Errorf(model.KindDenied, "no"), 403},
		{model.Errorf(model.KindNotFound, "no"), 404},
	} {
		to := &memory{fail: test.fail}
		cfg := Config{RetryAfter: 1500 * time.Millisecond}
		for name, a := range map[string]answer{
			"OTLP": post(OTLP(to, cfg), inProtobuf, "", strings.NewReader(twoRecords())),
			"JSON": post(JSON(to, cfg), inJSON, "", strings.NewReader(`{}`)),
		} {
			retry := map[bool]string{true: "2"}[test.status == 429 || test.status == 503]
			if a.status != test.status || a.header.Get("Retry-After") != retry || strings.Contains(a.body, "secret") {
				t.Errorf("%s, %v: %+v", name, test.fail, a)
			}
		}
	}
	for name, h := range map[string]http.Handler{"OTLP": OTLP(&memory{}, Config{MaxBytes: 1000}), "JSON": JSON(&memory{}, Config{Quarantine: true, MaxBytes: 1000})} {
		for want, a := range map[int]answer{
			http.StatusUnsupportedMediaType:  post(h, "text/plain", "", strings.NewReader("{}")),
			http.StatusRequestEntityTooLarge: post(h, inJSON, "gzip", zipped(t, strings.Repeat(" ", 1001))),
			http.StatusBadRequest:            post(h, inJSON, "gzip", strings.NewReader("{}")),
		} {
			if a.status != want {
				t.Errorf("%s: %+v, wanted is status %d", name, a, want)
			}
		}
		if a := post(h, inJSON, "br", strings.NewReader("{}")); a.status != 415 || a.header.Get("Accept-Encoding") != "gzip" {
			t.Errorf("%s: packed otherwise: %+v", name, a)
		}
		w := httptest.NewRecorder()
		h.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/", nil))
		if w.Code != 405 || w.Header().Get("Allow") != "POST" {
			t.Errorf("%s: GET: %+v", name, w)
		}
	}
	limited := httptest.NewRequest(http.MethodPost, "/", strings.NewReader(`{"message":"longer than may come"}`))
	limited.Header.Set("Content-Type", inJSON)
	w := httptest.NewRecorder()
	limited.Body = http.MaxBytesReader(w, limited.Body, 10)
	JSON(&memory{}, Config{Quarantine: true}).ServeHTTP(w, limited)
	if w.Code != http.StatusRequestEntityTooLarge {
		t.Errorf("over the limit of who hands the request on: %+v", w)
	}
}

// TestWhatDidNotComeMayComeAgain checks that a slow connection or a stopping node does not make
// senders discard events.
func TestWhatDidNotComeMayComeAgain(t *testing.T) {
	for _, why := range []error{os.ErrDeadlineExceeded, context.Canceled} {
		for _, encoding := range []string{"", "gzip"} {
			for name, h := range map[string]http.Handler{"OTLP": OTLP(&memory{}, Config{}), "JSON": JSON(&memory{}, Config{Quarantine: true})} {
				if a := post(h, inJSON, encoding, iotest.ErrReader(why)); a.status != 503 || a.header.Get("Retry-After") != "5" {
					t.Errorf("%s, %v: %+v", name, why, a)
				}
			}
		}
	}
}

// TestPlainAnswers: a request without a usable record is refused, and the answer says why.
func TestPlainAnswers(t *testing.T) {
	to := &memory{}
	h := JSON(to, Config{Quarantine: true, MaxEvents: 3})
	for _, text := range []string{"text", "{\"a\":\n{\"b\"", "[1,2]", "[", ",", "\x00"} {
		a := post(h, "application/x-ndjson", "", strings.NewReader(text))
		var told problem
		if err := json.Unmarshal([]byte(a.body), &told); err != nil || a.status != 400 || told.Record != 1 {
			t.Errorf("%q: %+v, %v", text, a, err)
		}
	}
	if a := post(h, inJSON, "gzip", zipped(t, strings.Repeat("{}", maxRecords+1))); a.status != 413 || !strings.Contains(a.body, "send 250000 at most") {
		t.Errorf("too many: %+v", a)
	}
	if len(to.parts) != 0 {
		t.Fatal("something was kept")
	}
	if a := post(h, inJSON, "gzip", zipped(t, "[{},{},{}]")); a.status != 200 || a.body != "{\"kept\":3}\n" || len(to.events) != 3 || len(to.parts) != 1 {
		t.Errorf("%+v", a)
	}
	if a := post(h, inJSON, "", strings.NewReader("[]")); a.status != 200 || a.body != "{\"kept\":0}\n" || len(to.parts) != 1 {
		t.Errorf("none: %+v", a)
	}
}

// TestBigOTLPComesInParts checks that success is returned only once the last part is stored.
func TestBigOTLPComesInParts(t *testing.T) {
	wire, _, all := newGenerator(t).otlpRequest(250)
	to := &memory{}
	if a := post(OTLP(to, Config{MaxEvents: 100}), inProtobuf, "", bytes.NewReader(wire)); a.status != 200 || len(to.events) != len(all) || len(to.parts) != 3 {
		t.Errorf("%+v, parts are %v", a, to.parts)
	}
	to = &memory{fail: model.Errorf(model.KindUnavailable, "no"), after: 2}
	if a := post(OTLP(to, Config{MaxEvents: 100}), inProtobuf, "", bytes.NewReader(wire)); a.status != 503 {
		t.Errorf("%+v", a)
	}
}

// TestPartsAreNoLongerThanALogTakes checks that batches fit the log's limit. A resource is sent once
// but copied into each of its events, so a typical request can be much larger as events.
func TestPartsAreNoLongerThanALogTakes(t *testing.T) {
	resource := lengthField(nil, 1, pairsWire(nil, 1, []named{{"cluster", strings.Repeat("x", 1000)}}))
	wire := lengthField(nil, 1, append(resource, lengthField(nil, 2, []byte(strings.Repeat("\x12\x00", 8192)))...))
	to := &memory{}
	if a := post(OTLP(to, Config{}), inProtobuf, "", bytes.NewReader(wire)); a.status != 200 || a.body != "" || len(to.events) != 8192 {
		t.Errorf("%+v, %d events", a, len(to.events))
	}
	first := 0
	for _, n := range to.parts {
		size := 0
		for i := range to.events[first : first+n] {
			size += to.events[first+i].Size()
		}
		if first += n; size > 2<<20 || size < 1<<20 && first < len(to.events) {
			t.Errorf("a part of %d events has %d bytes", n, size)
		}
	}
	line := `{"message":"` + strings.Repeat("x", 10_000) + "\"}\n"
	for lines, parts := range map[int]int{417: 1, 1000: 3} { // the most that release 0.4.0 took, and Vector's 10 MB
		to = &memory{}
		a := post(JSON(to, Config{Quarantine: true}), inJSON, "", strings.NewReader(strings.Repeat(line, lines)))
		if a.status != 200 || len(to.events) != lines || len(to.parts) != parts {
			t.Errorf("%d lines: %+v, in the parts %v", lines, a, to.parts)
		}
	}
}

// counting is a Recorder that keeps nothing.
type counting int

func (c *counting) Record(_ context.Context, events []model.Event) (int, error) {
	*c += counting(len(events))
	return len(events), nil
}

// allocated returns how many bytes do allocates, including those freed again.
func allocated(do func()) uint64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	do()
	runtime.ReadMemStats(&after)
	return after.TotalAlloc - before.TotalAlloc
}

// TestBombs checks that small requests that expand hugely cost no more than the limits allow. Growing
// slices allocate five times their final size, which is counted too.
func TestBombs(t *testing.T) {
	needs.Time(t)
	const limit = 1 << 20
	resource := make([]named, 250)
	for i := range resource {
		resource[i] = named{fmt.Sprintf("attribute-%d", i), "x"}
	}
	empties := strings.Repeat("\x12\x00", 100_000)
	deep := any("x")
	for range 1000 {
		deep = []any{deep}
	}
	wide := string(lengthField(nil, 1, lengthField(nil, 2, lengthField(nil, 2, lengthField(nil, 5, lengthField(nil, 5, []byte(strings.Repeat("\x0a\x00", 100_000))))))))
	for name, bomb := range map[string]struct {
		contentType, text string
		status            int
	}{
		"long":              {inJSON, strings.Repeat(" ", 32<<20), 413},
		"long protobuf":     {inProtobuf, strings.Repeat("\x00", 32<<20), 413},
		"many of much":      {inProtobuf, string(lengthField(nil, 1, append(lengthField(nil, 1, pairsWire(nil, 1, resource)), lengthField(nil, 2, []byte(empties))...))), 200},
		"many scopes":       {inProtobuf, string(lengthField(nil, 1, append(lengthField(nil, 1, pairsWire(nil, 1, resource)), strings.Repeat("\x12\x07\x0a\x03\x0a\x01s\x12\x00", 100_000)...))), 200},
		"deep protobuf":     {inProtobuf, string(lengthField(nil, 1, lengthField(nil, 2, lengthField(nil, 2, lengthField(nil, 5, anyWire(deep)))))), 200},
		"wide protobuf":     {inProtobuf, wide, 200},
		"deep JSON":         {inJSON, strings.Repeat("[", 1<<20), 400},
		"deep plain JSON":   {inJSON, strings.Repeat(`{"a":`, 100_000), 400},
		"many in JSON":      {inJSON, `{"resourceLogs":[{"scopeLogs":[{"logRecords":[{}` + strings.Repeat(",{}", 100_000) + "]}]}]}", 200},
		"many values":       {inJSON, `{"resourceLogs":[{"scopeLogs":[{"logRecords":[{"body":{"arrayValue":{"values":[{}` + strings.Repeat(",{}", 100_000) + "]}}}]}]}]}", 200},
		"many empty fields": {inJSON, `{"resourceLogs":[{"scopeLogs":[{"logRecords":[{"attributes":[{}` + strings.Repeat(",{}", 100_000) + "]}]}]}]}", 200},
	} {
		packed := zipped(t, bomb.text)
		sent := packed.String()
		start := time.Now()
		var to counting
		var a answer
		used := allocated(func() { a = post(OTLP(&to, Config{MaxBytes: limit}), bomb.contentType, "gzip", packed) })
		t.Logf("%s: %d bytes cost %d KiB and %v, for %d events", name, len(sent), used>>10, time.Since(start), to)
		if a.status != bomb.status || used > 64*limit {
			t.Errorf("%s: %.300v, %d MiB", name, a, used>>20)
		}
		if bomb.contentType == inJSON {
			used = allocated(func() {
				a = post(JSON(&to, Config{Quarantine: true, MaxBytes: limit}), inJSON, "gzip", strings.NewReader(sent))
			})
			if used > 64*limit {
				t.Errorf("%s as plain JSON: %.300v, %d MiB", name, a, used>>20)
			}
		}
	}
}

// TestCurl sends what people would type.
func TestCurl(t *testing.T) {
	needs.Program(t, "curl")
	to := &memory{}
	mux := http.NewServeMux()
	mux.Handle("/v1/logs", OTLP(to, Config{}))
	mux.Handle("/events", JSON(to, Config{Quarantine: true}))
	server := httptest.NewTLSServer(mux)
	defer server.Close()
	dir := t.TempDir()
	write := func(name string, content []byte) string {
		name = filepath.Join(dir, name)
		if err := os.WriteFile(name, content, 0o600); err != nil {
			t.Fatal(err)
		}
		return name
	}
	root := write("root.pem", pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}))
	lines := write("lines.json", []byte("{\"message\":\"one\"}\n{\"message\":\"two\"}\n"))
	wire := write("logs.pb.gz", zipped(t, twoRecords()).Bytes())
	for _, test := range []struct {
		want string
		args []string
	}{
		{`{"kept":1}`, []string{"/events", "--json", `{"message":"hello"}`}},
		{`{"kept":2}`, []string{"/events", "-H", "Content-Type: application/x-ndjson", "--data-binary", "@" + lines}},
		{`{"kept":0}`, []string{"/events", "--json", `{"message":"unwanted"}`}},
		{`send application/json`, []string{"/events", "-d", `{"message":"as a form"}`}},
		{`{}`, []string{"/v1/logs", "--json", `{"resourceLogs":[{"scopeLogs":[{"logRecords":[{"body":{"stringValue":"by OTLP"}}]}]}]}`}},
		{`1 of 2 log records`, []string{"/v1/logs", "-H", "Content-Type: " + inProtobuf, "-H", "Content-Encoding: gzip", "--data-binary", "@" + wire}},
	} {
		args := append([]string{"-sS", "--max-time", "5", "--cacert", root, server.URL + test.args[0]}, test.args[1:]...)
		out, err := exec.Command("curl", args...).CombinedOutput()
		if err != nil || !strings.Contains(string(out), test.want) {
			t.Errorf("curl %q: %s, %v", test.args, out, err)
		}
	}
	if got := show(to.events); strings.Count(got, "\n") != 5 || !strings.Contains(got, "by OTLP") {
		t.Error(got)
	}
}

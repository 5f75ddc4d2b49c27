package ingest

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"banyan/model"
)

// choosy is a Recorder that refuses any part with the message "unfit", and notes what was dropped.
type choosy struct {
	memory
	dropped int
}

func (c *choosy) Dropped(_ context.Context, count int, _ error) { c.dropped += count }

func (c *choosy) Record(ctx context.Context, events []model.Event) (int, error) {
	if slices.ContainsFunc(events, func(e model.Event) bool { return e.Message == "unfit" }) {
		clear(events) // it owns them
		return 0, model.Errorf(model.KindInvalid, "%w", ErrUnfit)
	}
	return c.memory.Record(ctx, events)
}

func TestOddRecordCostsNoOther(t *testing.T) {
	const a, b = `{"message":"a"}`, `{"message":"b"}`
	check := func(text, odd string) {
		t.Helper()
		to := &choosy{}
		answer := post(JSON(to, Config{Quarantine: true}), inJSON, "", strings.NewReader(text))
		if !strings.HasPrefix(answer.body, `{"kept":2,"quarantined":1,"problem":"`) || to.dropped != 1 {
			t.Errorf("%.80q: %s, %d dropped", text, answer.body, to.dropped)
			return
		}
		held := to.events[2]
		if to.events[0].Message+to.events[1].Message != "ab" || held.Validate() != nil || string(held.Raw) != odd[:min(len(odd), 250<<10)] {
			t.Errorf("%.80q: %.400s", text, show(to.events))
		}
	}

	var wide strings.Builder
	for i := range model.MaxEventFields {
		fmt.Fprintf(&wide, `"f%d":1,`, i)
	}
	balanced := []string{
		`{"a":NaN,"b":"\"},{"}`, "{\"a\":\"\x01\"}", `{"a":"\xfc"}`, `{"":1}`, `{"time":nope}`, `{` + wide.String() + `"last":1}`,
		`{"message":"` + strings.Repeat("x", model.MaxEventBytes) + `"}`, strings.Repeat(`{"a":`, 300) + "1" + strings.Repeat("}", 300),
		`{"time":7000000000000000000,"name":"log","severity":"info","source":"s","message":"unfit","fields":{"a":"x","b":true}}`,
	}
	for _, odd := range balanced {
		check("["+a+","+odd+","+b+"]", odd)
		check(a+odd+b, odd)
	}
	for _, odd := range append(balanced, `{"message":"cut`, `{"a":`, `{"a":[`, "[INFO] got {}", "panic\n\tat main", "\xff\x00", "null", "{\n  \"a\": x,\n  \"b\":\n  {\n  }\n}") {
		check(odd+"\n"+a+"\n"+b, odd)
		check(a+"\r\n"+odd+"\r\n "+b, odd)
		check(a+"\n"+b+"\n"+odd, odd)
	}
	check("[null,"+a+","+b+"]", "null")
	check("["+a+","+b, "")
}

func TestWhatIsNotQuarantinedIsCounted(t *testing.T) {
	text := "{}" + strings.Repeat("\n{x}", maxQuarantined+5)
	for want, to := range map[string]*memory{
		`{"kept":1,"quarantined":1000,"rejected":5,`: {},
		`{"kept":1,"rejected":1005,`:                 {fail: model.Errorf(model.KindExhausted, "over the quota"), after: 1},
	} {
		if a := post(JSON(to, Config{Quarantine: true}), inJSON, "", strings.NewReader(text)); !strings.HasPrefix(a.body, want) {
			t.Errorf("got %s, want %s", a.body, want)
		}
	}
}

func TestUnclosedRecordsAreNotReadOverAndOver(t *testing.T) {
	text := strings.Repeat("{\"a\":\n", 200) + `"` + strings.Repeat("x", 100_000)
	if r, _ := decodeRequest(text, new(Config{}.validate())); r.reread > 2*len(text)+rereadMargin {
		t.Errorf("%d bytes were read for %d", r.reread, len(text))
	}
}

func TestOddOTLPRecordCostsNoOther(t *testing.T) {
	to := &choosy{}
	text := `{"resourceLogs":[{"scopeLogs":[{"logRecords":[{"timeUnixNano":-1},{},{"body":"bare"},{"body":{"stringValue":"unfit"}},{}]}]}]}`
	if a := post(OTLP(to, Config{}), inJSON, "", strings.NewReader(text)); !strings.Contains(a.body, "3 of 5") || len(to.events) != 2 || to.dropped != 3 {
		t.Errorf("%+v, %d events, %d dropped", a, len(to.events), to.dropped)
	}
}

func TestFormNeedsABearerToken(t *testing.T) {
	for sent, want := range map[[2]string]int{{"Bearer x"}: 200, {"Bearer x", "null"}: 415, {"Basic eDp4"}: 415, {}: 415} {
		r, w := httptest.NewRequest(http.MethodPost, "/", strings.NewReader("{}")), httptest.NewRecorder()
		r.Header = http.Header{"Content-Type": {"application/x-www-form-urlencoded"}, "Authorization": {sent[0]}, "Origin": {sent[1]}}
		JSON(&memory{}, Config{Quarantine: true}).ServeHTTP(w, r)
		if w.Code != want {
			t.Errorf("%q: %d", sent, w.Code)
		}
	}
}

// FuzzRequest: all events are valid, a text without a fault reads as it does whole, and a line of NDJSON
// does not cost its neighbours.
func FuzzRequest(f *testing.F) {
	seeds(f, "testdata/plain.txtar", func(request string) { f.Add(request) })
	for _, c := range shippedLines {
		f.Add(c.line)
	}
	cfg := Config{ShipperFormats: true}.validate()
	f.Fuzz(func(t *testing.T, text string) {
		r, _ := decodeRequest(text, &cfg)
		for i, e := range slices.Concat(r.events, r.unusable.placeholders) {
			if err := e.Validate(); err != nil || i < len(r.events) && isReserved(e.Name) || !json.Valid([]byte(jsonOf(&e))) {
				t.Fatalf("event %s: %v", e.Name, err)
			}
		}
		if whole, err := decodePlain(text, &cfg); err == nil && (r.unusable.count > 0 || show(whole) != show(r.events)) {
			t.Fatalf("got %s, want %s", show(r.events), show(whole))
		}

		r, _ = decodeRequest(`{"message":"a"}`+"\n"+strings.ReplaceAll(text, "\n", " ")+"\n"+`{"message":"b"}`, &cfg)
		if r.events[0].Message != "a" || r.events[len(r.events)-1].Message != "b" {
			t.Fatalf("between two lines: %s", show(r.events))
		}
	})
}

func TestWithoutQuarantineARequestIsStoredWholeOrNotAtAll(t *testing.T) {
	for text, want := range map[string]struct {
		answer string
		stored int
	}{"{}{}": {`{"kept":2}`, 2}, "{}{broken": {`"record":2`, 0}, "{}{}{}": {`"status":413`, 0}} {
		to := &memory{}
		a := post(JSON(to, Config{MaxEvents: 2}), inJSON, "", strings.NewReader(text))
		if !strings.Contains(a.body, want.answer) || len(to.events) != want.stored {
			t.Errorf("%s: %s, with %d events", text, a.body, len(to.events))
		}
	}
}

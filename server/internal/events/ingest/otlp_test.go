package ingest

import (
	"encoding/base64"
	"encoding/hex"
	"regexp"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
)

var idMember = regexp.MustCompile(`"(traceId|spanId)":\s*"([^"]*)"`)

// otlpJSON is a message in OTLP's JSON, which has IDs in digits where that of protobuf has base64.
func otlpJSON(t testing.TB, m proto.Message) string {
	t.Helper()
	raw, err := protojson.MarshalOptions{UseEnumNumbers: true}.Marshal(m)
	if err != nil {
		t.Fatal(err)
	}
	return idMember.ReplaceAllStringFunc(string(raw), func(found string) string {
		parts := idMember.FindStringSubmatch(found)
		id, err := base64.StdEncoding.DecodeString(parts[2])
		if err != nil {
			t.Fatal(err)
		}
		return `"` + parts[1] + `":"` + hex.EncodeToString(id) + `"`
	})
}

// TestLongNamesCostNothing sends a request that is one name made of underscores. Building a new name
// for each underscore would take hours of CPU time.
func TestLongNamesCostNothing(t *testing.T) {
	long := strings.Repeat("_", 4096)
	if made := testing.AllocsPerRun(1, func() { camelCase(long) }); made != 0 {
		t.Errorf("%v names were made of a long one", made)
	}
	if got := camelCase("observed_time_unix_nano"); got != "observedTimeUnixNano" {
		t.Errorf("the longest one that is known became %s", got)
	}
}

// TestTextsThatAreNoUTF8 covers invalid UTF-8, as from old files. The message is repaired for
// display, and the original bytes are stored beside it.
func TestTextsThatAreNoUTF8(t *testing.T) {
	cfg := Config{}.validate()
	record := pairsWire(lengthField(nil, 5, anyWire("T\xfcr 3 auf")), 6, []named{{"Geb\xe4ude", "S\xfcd"}})
	b := batch{bytesLeft: cfg.memoryLimit()}
	if err := decodeProtobuf(string(lengthField(nil, 1, lengthField(nil, 2, lengthField(nil, 2, record)))), &b); err != nil {
		t.Fatal(err)
	}
	events, err := decodePlain("{\"message\":\"T\xfcr 3 auf\",\"Geb\xe4ude\":\"S\xfcd\"}", &cfg)
	if err != nil {
		t.Fatal(err)
	}
	const want = " |  | log | info | T\uFFFDr 3 auf\n  Geb\uFFFDude: string S\uFFFDd\n  raw \"T\\xfcr 3 auf\"\n"
	if got := show(append(b.events, events...)); got != strings.Repeat(want, 2) {
		t.Error(got)
	}
}

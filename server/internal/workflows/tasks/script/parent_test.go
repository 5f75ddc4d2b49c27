// The race detector needs memory of its own, which would distort the limits under test.

//go:build !race

package script

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
)

// echo answers a call with its arguments, and has one stale variable.
func echo(ctx context.Context, q Request) (Answer, error) {
	switch q.Target {
	case "/stale:x":
		return Answer{Records: []Record{RecordOf(map[string]model.Value{"good": model.Bool(false), "quality": model.String("uncertain"), "reason": model.String("stale")})}}, nil
	case "/echo:f":
		return Answer{Records: []Record{q.Arguments}}, nil
	case "/slow:f":
		<-ctx.Done()
	}
	return Answer{}, errors.New("no such thing")
}

func TestRun(t *testing.T) {
	needs.Time(t)
	const long, short = time.Minute, 300 * time.Millisecond
	for _, test := range []struct {
		name, source, input string
		timeout             time.Duration
		status, want        string // want is in the result, the error or the output
	}{
		{"JSON input", `result = input["n"] + 1`, `{"n": 9007199254740992}`, long, OK, "9007199254740993"},
		{"JSON with a BOM", `result = input["n"]`, "\ufeff{\"n\": 12}", long, OK, "12"},
		{"text input", `result = [input, trigger.text]`, "a=b", long, OK, `["a=b","a=b"]`},
		{"types", `result = call("/echo:f", d=time.second, f=1.5, l=[1], n=None, t=time.from_timestamp(86400))`, "", long, OK,
			`{"d":"1s","f":1.5,"l":"[1]","n":null,"t":"1970-01-02T00:00:00Z"}`},
		{"time zones", `result = time.from_timestamp(0).in_location("Asia/Tokyo").hour`, "", long, OK, "9"},
		{"stale", "x = 1\nget('/stale:x')", "", long, Failed, "line 2, column 4: get /stale:x: the value is uncertain (stale)"},
		{"default and catch", `result = [get("/stale:x", None), catch(get, "/gone:x")]`, "", long, OK, `[null,[null,"no such thing"]]`},
		{"cycle", "result = []\nresult.append(result)", "", long, Failed, "nested more than 100"},
		{"large result", `result = "x" * 70000`, "", long, Failed, "the limit is 65536"},
		{"large argument", `set("/a:b", "x" * 3000000)`, "", long, Failed, "the limit is 1048576"},
		{"much output", "for i in range(9000): print(i)", "", long, OK, "[truncated at 16 KiB]"},
		{"garbage is free", "for i in range(200): x = 'x' * 1000000", "", long, OK, ""},
		{"endless loop", "def f():\n  while True: pass\nwhile True: catch(f)", "", short, Timeout, "time limit of 300ms"},
		{"endless built-in", "max(range(1000000000000))", "", short, Timeout, "time limit of 300ms"},
		{"slow host", `call("/slow:f")`, "", short, Timeout, "time limit of 300ms"},
		{"growing list", "print('before')\nx = []\nwhile True: x.append('x' * 100000 + str(len(x)))", "", long, OutOfMemory, "before"},
		{"one allocation", "x = [0] * 500000000", "", long, OutOfMemory, "memory limit of 32 MiB"},
		{"just too much", "x = 'x' * 60000000", "", long, OutOfMemory, "memory limit of 32 MiB"},
		{"deep data", `json.decode("[" * 5000000)`, "", long, OutOfMemory, "memory limit of 32 MiB"},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			o := Run(t.Context(), Job{Name: test.name, Source: test.source, Input: test.input, Timeout: test.timeout, Memory: 32 << 20}, echo)
			if o.Status != test.status || !strings.Contains(o.Result+o.Error+o.Output, test.want) {
				t.Errorf("got %s, result %q, error %q, output %.80q; want %s with %q", o.Status, o.Result, o.Error, o.Output, test.status, test.want)
			}
		})
	}
}

func TestCancel(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	o := Run(ctx, Job{Source: "print('begun')\nfind('/**:x')\nsleep('1h')", Timeout: time.Hour, Memory: 32 << 20}, func(context.Context, Request) (Answer, error) {
		cancel()
		return Answer{}, nil
	})
	if o.Status != Canceled || o.Output != "begun\n" {
		t.Errorf("got %+v", o)
	}
}

func TestTimeoutNamesNoWrongLine(t *testing.T) {
	const limit = 300 * time.Millisecond
	for source, place := range map[string]string{
		"print('hi')\nx = 0\nwhile True:\n  x += 1": "",
		"print('hi')\nsleep(60)":                    "line 2, column 6: ",
	} {
		// On a busy machine the script may be stopped before it sleeps, and then has no place.
		o := Run(t.Context(), Job{Source: source, Timeout: limit, Memory: 32 << 20}, echo)
		if strings.TrimPrefix(o.Error, place) != timeLimitMessage(limit) {
			t.Errorf("%q: got %q, want the place %q", source, o.Error, place)
		}
	}
}

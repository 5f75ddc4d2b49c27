package prometheus

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/seedtest"
	"banyan/model"
)

// transcript is a device that is served from memory, and everything that its last poll did.
type transcript struct {
	*device
	body, contentType string
	refuse            bool // new contexts cannot be stored
	calls             []string
}

const layoutProfile = `
  total: {metric: c, sum: true, rate: true}
  renamed: {metric: missing, formerly: [g]}
  count: {metric: s_count}
  median: {metric: h, quantile: 0.5}
  state: {metric: c, active: true, label: n}
`

func newTranscript(t *testing.T, maxSeries int, honorTimestamps bool) *transcript {
	r := &transcript{device: &device{url: "http://mock/", honorTimestamps: honorTimestamps, target: &target{labels: map[string]string{}}}}
	r.client = &http.Client{Transport: r}
	r.series = newSeriesView(filter{include: []string{"*"}, exclude: []string{"hidden"}}, maxSeries, r.target)
	r.points, _ = showProfile(t, layoutProfile)
	return r
}

func (r *transcript) RoundTrip(*http.Request) (*http.Response, error) {
	return &http.Response{StatusCode: http.StatusOK, Header: http.Header{"Content-Type": {r.contentType}}, Body: io.NopCloser(strings.NewReader(r.body))}, nil
}

func (r *transcript) poll(t *testing.T, body string) string {
	r.body, r.calls = body, nil
	err := r.Poll(t.Context(), transcriber{to: r})
	return fmt.Sprintln(strings.Join(r.calls, ""), err)
}

type transcriber struct {
	devices.Publisher
	to   *transcript
	path string
}

func (p transcriber) note(what ...any)               { p.to.calls = append(p.to.calls, fmt.Sprintln(p.path, what)) }
func (p transcriber) Publish(batch []devices.Update) { p.note(batch) }
func (p transcriber) Keep(segments []string)         { p.note("keeps", segments) }

func (p transcriber) Child(segment, label string, schema *model.Schema) (devices.Publisher, error) {
	return p.SeriesChild(segment, label, schema, "")
}

func (p transcriber) SeriesChild(segment, label string, schema *model.Schema, labels string) (devices.Publisher, error) {
	if p.to.refuse {
		return nil, errors.New("the disk is full")
	}
	p.note("makes", segment, label, labels, schema.Description, schema.Variables, schema.Settings)
	return transcriber{to: p.to, path: p.path + "/" + segment}, nil
}

// compare polls two devices, of which cold must parse the body.
func compare(t *testing.T, warm, cold *transcript, body string) {
	t.Helper()
	time.Sleep(time.Second)
	before := warm.body
	cold.last = nil
	for _, f := range cold.series.shown {
		f.rows.Compact = false
	}
	cold.contentType, cold.refuse = warm.contentType, warm.refuse
	if got, want := warm.poll(t, body), cold.poll(t, body); got != want {
		t.Fatalf("%q after %q gives\n%s\nand without the cache\n%s", body, before, got, want)
	}
}

// In these lines, each scrape replaces $ with a value and % with a digit.
var (
	usualLines = []string{
		"# TYPE c counter", "# TYPE h histogram", "# TYPE s summary", "# HELP g Help.", "g $", "hidden $", "",
		`c{n="1"} $`, `c{n="2"} $`, `c{n="1",m=""} $`, `c{n="} 1"} $`, `c{n="/a"} $`, `c{n="a/"} $`, `{"a.b"} $`,
		`h_bucket{le="1"} $`, `h_bucket{le="2.0"} $`, `h_bucket{le="+Inf"} $`, `h_bucket{le="x"} $`, "h_count $", "h_sum $",
		`s{quantile="0.5"} $`, "s_count $", "# TYPE c gauge", "# TYPE h summary", "# HELP g Other.", "  g  $\r",
	}
	oddLines = []string{
		"# EOF", "g-% %", "g\t$", "g{}$", "g", " $", "\x00", `c{n="%"} $`, `c{n="1",n="2"} $`, `c{n="1" $`,
		"g{a=\"} %\n# HELP g \"} 2", "g{a=\"} %\nb\"} $", "{\"scrape.target\"} $\n{\"scrape.target.series\",a=\"b\"} $",
	}
	usualValues = []string{"0", "%", "%%", "-%.5", "%e+09", "NaN", "+Inf", "% 94668480%000", "% %"}
	oddValues   = []string{"", "0x1p2", "1_0", "1e999", "inf", "1 -5", "1 +5", "1x5", "1 2 3", "1 9223372036854775808", "1 1.5", `1 # {a="b"} %`}
)

func pick(rng *rand.Rand, usual, odd []string, oneIn int) string {
	if rng.IntN(oneIn) == 0 {
		return odd[rng.IntN(len(odd))]
	}
	return usual[rng.IntN(len(usual))]
}

func render(rng *rand.Rand, lines []string) string {
	var body strings.Builder
	for _, line := range lines {
		line = strings.ReplaceAll(line, "$", pick(rng, usualValues, oddValues, 100))
		body.WriteString(strings.ReplaceAll(line, "%", fmt.Sprint(rng.IntN(10))) + "\n")
	}
	return body.String()
}

// mutate adds, removes or reorders lines, or more often leaves them.
func mutate(rng *rand.Rand, lines []string) []string {
	i, j := rng.IntN(len(lines)), rng.IntN(len(lines))
	lines = slices.Clone(lines)
	switch rng.IntN(10) {
	case 0:
		lines = slices.Insert(lines, i, pick(rng, usualLines, oddLines, 3))
	case 1:
		lines[i] = ""
	case 2:
		lines[i], lines[j] = lines[j], lines[i]
	case 3:
		lines[i] = pick(rng, usualLines, oddLines, 10)
	}
	return lines
}

func TestAKnownLayoutPublishesWhatParsingDoes(t *testing.T) {
	needs.Time(t)
	rng := seedtest.Rand(t)
	synctest.Test(t, func(t *testing.T) {
		for round := range 40 {
			maxSeries, honor := 4+rng.IntN(20), round%4 > 0
			warm, cold := newTranscript(t, maxSeries, honor), newTranscript(t, maxSeries, honor)
			if round%3 == 0 {
				rules := `[{source_labels: [le], regex: "1", action: drop}, {regex: n, action: labeldrop}]`
				warm.target.rules = open(t, warm.url, devices.Settings{"metric_relabel_configs": model.String(rules)}).target.rules
				cold.target.rules = warm.target.rules
			}
			lines := usualLines[:len(usualLines)-4]
			for range 25 {
				next := mutate(rng, lines)
				warm.contentType = pick(rng, []string{textFormat, ""}, []string{openMetricsFormat}, 20)
				warm.refuse = rng.IntN(5) == 0
				compare(t, warm, cold, render(rng, next))
				if rng.IntN(3) > 0 { // otherwise the former layout returns
					lines = next
				}
			}
		}
	})
}

func TestRepeatsDoNotOvertakeOtherMetrics(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		warm, cold := newTranscript(t, 100, true), newTranscript(t, 100, true)
		compare(t, warm, cold, "a 1\nb 1 1000\nb 2 2000\n")
		compare(t, warm, cold, "a 2\nb 3 3000\nb 4 4000\n")
	})
}

func FuzzLayout(f *testing.F) {
	for _, value := range slices.Concat(usualValues, oddValues) {
		f.Add("g $\n", "1", strings.ReplaceAll(value, "%", "7"))
	}
	for _, line := range oddLines {
		f.Add("a 5\n"+strings.ReplaceAll(line, "%", "$")+"\nz 6\n", "1", "2")
	}
	f.Add("g 1 # {a=\"b\"} $\n# EOF\n", "3", "4")
	f.Add("# HELP \"a b\ng $\n# HELP c\" d\nz 6\n", "3", "4")
	f.Add("# HELP \"a b\ng $\n# HELP c \" d\nz 6\n", "3", "4")
	f.Fuzz(func(t *testing.T, body, first, second string) {
		synctest.Test(t, func(t *testing.T) {
			warm, cold := newTranscript(t, 100, true), newTranscript(t, 100, true)
			for _, value := range []string{first, second, second, first} {
				compare(t, warm, cold, strings.ReplaceAll(body, "$", value))
			}
		})
	})
}

// TestAKnownLayoutIsNotParsed also shows that the comparisons above have a cache to compare.
func TestAKnownLayoutIsNotParsed(t *testing.T) {
	body := func(value string) string {
		return strings.NewReplacer("%", "7").Replace(strings.ReplaceAll(strings.Join(usualLines, "\n"), "$", value))
	}
	r := newTranscript(t, 100, true)
	r.poll(t, body("1"))
	for _, value := range usualValues {
		var b buffers
		b.body.WriteString(body(value))
		if all, err := r.decode(t.Context(), &b, textFormat); err != nil || !all.repeated {
			t.Errorf("a scrape with the value %q was parsed: %v", value, err)
		}
	}
}

func TestOnlyEqualSchemasAreShared(t *testing.T) {
	var held []*model.Schema
	for _, f := range []*family{{name: "a"}, {name: "b"}, {name: "a", help: "Help."}, {name: "a", declared: "gauge"}, {name: "a", shape: shapeCounter}} {
		for i, steps := range [][]string{nil, nil, {"le_1"}} {
			s := sharedSchema(f, i > 0, steps)
			if s != sharedSchema(f, i > 0, steps) || slices.Contains(held, s) {
				t.Errorf("%+v, case %d: the schema is not shared, or is that of another", f, i)
			}
			held = append(held, s)
		}
	}
}

func TestPostponedMetricsArePlacedThoughTheLayoutIsKnown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, record := newTranscript(t, 100, true), &devicetest.Recorder{}
		r.body = "a 1\nb 2\nc 3\n"
		for range 3 {
			if err := r.Poll(t.Context(), watchedPublisher{record, func() { time.Sleep(minStoreTime) }}); err != nil {
				t.Fatal(err)
			}
		}
		expect(t, record, "c/value:value 3 good")
	})
}

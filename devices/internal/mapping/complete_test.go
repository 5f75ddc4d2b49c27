package mapping

import (
	"fmt"
	"strings"
	"testing"

	"banyan/devices/devicetest"
	"banyan/devices/profiles"
)

func TestCompleteMessages(t *testing.T) {
	const kept, gone = "a 1 good", "a - bad/not-supported"
	const first = `{"all":[{"id":"a","v":1,"t":1772599990}]}`
	const filter = "options: {complete: %s}\npoints:\n  a: {path: \"$.all[?@.id=='a'].v\"}\n"
	const series = "options: {complete: %s, format: array path=$.all name=$.id time=$.t}\npoints:\n  a: {series: a, path: $.v}\n"
	for _, c := range []struct{ name, profile, next, lists, messages string }{
		{"entry left", filter, `{"all":[{"id":"b","v":2}]}`, gone, gone},
		{"entry without the field", filter, `{"all":[{"id":"a"}]}`, kept, gone},
		{"no list", filter, `{"uptime":5}`, kept, gone},
		{"series left", series, `{"all":[{"id":"b","v":2,"t":1772599995},{"id":"c","v":3,"t":1772599980}]}`, gone, gone},
		{"series stays", series, `{"all":[{"id":"a","v":1},{"id":"a","w":3},{"id":"b","v":2}]}`, kept, kept},
		{"series without the field", series, `{"all":[{"id":"a"}]}`, kept, gone},
		{"no series", series, `{"all":[]}`, gone, gone},
		{"late", series, `{"all":[{"id":"b","v":2,"t":1772599980}]}`, kept, kept},
		{"partly unreadable", series, `{"all":[{"id":"b","v":2},7]}`, kept, kept},
	} {
		for complete, want := range map[string]string{"none": kept, "lists": c.lists, "messages": c.messages} {
			t.Run(c.name+"/"+complete, func(t *testing.T) {
				withView(t, "", fmt.Sprintf(c.profile, complete), func(t *testing.T, v *View, r *devicetest.Recorder) {
					take(t, v, r, first, "", kept)
					_ = v.Take(r, Message{Key: "k", Payload: []byte(c.next)})
					devicetest.Await(t, r, want)
					take(t, v, r, `{"all":[{"id":"a","v":4}]}`, "", "a 4 good")
				})
			})
		}
	}

	_, err := profiles.Parse("p.yaml", "p", fmt.Appendf(nil, "kind: test\n"+filter, "true"), map[string]profiles.Check{"test": check})
	if !strings.Contains(fmt.Sprint(err), "lists or messages") {
		t.Errorf("complete: true gives %v", err)
	}
}

func TestPathWithSeveralMatches(t *testing.T) {
	withView(t, "", "points:\n  a: {path: \"$.all[?@.type=='t'].v\"}\n", func(t *testing.T, v *View, r *devicetest.Recorder) {
		take(t, v, r, `{"all":[{"type":"t","v":-18},{"type":"h","v":40}]}`, "", "a -18 good")
		take(t, v, r, `{"all":[{"type":"t","v":-25},{"type":"t","v":4}]}`, "several different values", "a - bad/device-error")
		take(t, v, r, `{"all":[{"type":"t","v":4},{"type":"t","v":4}]}`, "", "a 4 good")
	})
}

package rules

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"banyan/internal/ruleevent"
	"banyan/model"
)

func TestFindingListsTheContextsWhoseTextsItShows(t *testing.T) {
	var hall []string
	for i := range maxSources + 2 {
		hall = append(hall, fmt.Sprint("/devices/hall/d", i))
	}
	for _, test := range []struct {
		by    []string
		paths []string
		want  string
	}{
		{[]string{"source"}, []string{"/devices/a", "/devices/vault", "/devices/a"}, "/devices/a /devices/vault"},
		{[]string{"path", "source"}, []string{"/devices/a", "/devices/a"}, "/devices/a"},
		{nil, []string{"/devices/a", "/devices/vault"}, ""},
		{[]string{"source"}, hall, "/devices/hall/_all_below"},
		{[]string{"source"}, append([]string{"/devices/vault"}, hall...), "/devices/_all_below"},
	} {
		rules := []Rule{{ID: ruleID, When: "true", By: test.by, Count: len(test.paths), Window: time.Minute, Severity: model.SeverityInfo, Message: "found"}}
		var saved bytes.Buffer
		var e *Engine
		for i, path := range test.paths { // with a restart before each event
			e = &Engine{}
			if err := e.Set(rules); err != nil {
				t.Fatal(err)
			}
			if i > 0 && e.Restore(saved.Bytes(), nil) != nil {
				t.Fatal("the state cannot be restored")
			}
			s := happen(fmt.Sprint(i, " alice fail"))
			s.Path = path
			e.Observe(s)
			saved.Reset()
			if err := e.Save(&saved); err != nil {
				t.Fatal(err)
			}
		}
		found := e.Findings()
		if len(found) != 1 || strings.Join(ruleevent.PathsOf(&found[0]), " ") != test.want {
			t.Errorf("by %v: got %v, want the paths %q", test.by, found, test.want)
		}
	}
}

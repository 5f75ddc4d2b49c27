package references

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"banyan/model"
)

// formOf returns the form of a setting with the meaning that its kind declares.
func formOf(t *testing.T, setting string) Form {
	t.Helper()
	for means, settings := range map[model.Meaning]string{
		model.HoldsPaths:                           "alert:on_raise",
		model.HoldsPathList:                        "alert:watch history-copy:paths fleet-assignment:sites",
		model.HoldsSubtrees:                        "display:playlist kafka-sink:path",
		model.HoldsSubtrees | model.HoldsPathList:  "route:paths route:definitions",
		model.CoversSubtrees:                       "display:paths",
		model.CoversSubtrees | model.HoldsPathList: "maintenance:paths",
		model.HoldsCode:                            "alert:query dashboard:variables dashboard:widgets model:formulas rule:when task:script",
		model.HoldsGrants:                          "export:paths user:rules",
	} {
		if slices.Contains(strings.Fields(settings), setting) {
			form, _ := FormOf(&model.Schema{Settings: []model.Setting{{Name: setting, Means: means}}}, setting)
			return form
		}
	}
	t.Fatalf("the test does not know what %s means", setting)
	return Form{}
}

func kiel() *Move {
	return &Move{
		From: model.MustPath("/sites/kiel"), To: model.MustPath("/north/kiel"),
		Contexts: []model.Path{model.MustPath("/sites/kiel"), model.MustPath("/sites/kiel/devices"), model.MustPath("/sites/kiel/devices/pump")},
	}
}

func TestEdit(t *testing.T) {
	const same = ""
	for _, c := range []struct {
		setting, text, want string
		notes               string
	}{
		{"route:paths", "/sites/kiel", "/north/kiel", ""},
		{"route:paths", "/sites/kiel2, /sites/kiel/devices/**,/sites/kiel.old", "/sites/kiel2, /north/kiel/devices/**,/sites/kiel.old", ""},
		{"route:paths", "/old/sites/kiel", same, ""},
		{"route:paths", "/sites", same, "lost /sites"},
		{"route:paths", "/sites, /north", same, ""},
		{"route:paths", "/**/devices/*", same, ""},
		{"route:paths", "/sites/*/devices/pump", same, "lost /sites/*/devices/pump"},
		{"route:paths", "/sites/*/devices/fan", same, ""},
		{"maintenance:paths", "/north/*", same, "gained /north/*"},
		{"history-copy:paths", "/sites", same, ""},
		{"alert:watch", "/sites/kiel/devices/*:t*, /sites/kiel:x", "/north/kiel/devices/*:t*, /north/kiel:x", ""},
		{"alert:on_raise", "set /sites/kiel/devices/pump:on false", "set /north/kiel/devices/pump:on false", ""},
		{"display:playlist", "tree?path=/sites/kiel&a=b 1m", "tree?path=/north/kiel&a=b 1m", ""},
		{"rule:when", `path.below("/sites/kiel") || path == '/sites/kiel/devices'`, `path.below("/north/kiel") || path == '/north/kiel/devices'`, ""},
		{"alert:query", `up{path=~"/sites/kiel/.*|/sites/kiel"}`, `up{path=~"/north/kiel/.*|/north/kiel"}`, ""},
		{"alert:query", `up{path=~"/sites/(kiel|bonn)/.*"}`, same, "lost /sites/(kiel|bonn)/.*"},
		{"alert:query", `up{path=~"/sites/kiel[0-9]"}`, same, "unclear /sites/kiel"},
		{"alert:query", `a /sites/kiel`, same, "unclear /sites/kiel"},
		{"model:formulas", `n = value("/sites:count")`, same, ""},
		{"dashboard:widgets", `[{"query":"up{path=\"/sites/kiel\"}","url":"https://x/sites/kiel"}]`, `[{"query":"up{path=\"/north/kiel\"}","url":"https://x/sites/kiel"}]`, ""},
		{"dashboard:widgets", `[{"path":"${site}/sites/kiel"}]`, same, "unclear /sites/kiel"},
		{"task:script", `get(region + "/sites/kiel/devices/pump:t")`, same, "unclear /sites/kiel/devices/pump"},
		{"task:script", `get("/sites/kiel" + str(n))`, same, "unclear /sites/kiel"},
		{"task:script", `get("/sites/kiel/" + name)`, `get("/north/kiel/" + name)`, ""},
	} {
		e := kiel().Edit(formOf(t, c.setting), model.String(c.text))

		var notes []string
		for _, text := range e.Unclear {
			notes = append(notes, "unclear "+text)
		}
		if len(notes) == 0 && e.Lost != "" {
			notes = append(notes, "lost "+e.Lost)
		}
		if e.Gained != "" {
			notes = append(notes, "gained "+e.Gained)
		}

		if c.want == same {
			c.want = c.text
		}
		if got := e.Value.Text(); got != c.want || strings.Join(notes, "; ") != c.notes || (len(e.Replaced) > 0) != (got != c.text) {
			t.Errorf("%s %s\n becomes %s with %q and %v\n want    %s with %q", c.setting, c.text, got, notes, e.Replaced, c.want, c.notes)
		}
	}
}

func TestPathThatWouldBeTooLongIsNamed(t *testing.T) {
	m := kiel()
	m.To = model.MustPath(strings.Repeat("/a", model.MaxPathDepth))
	if e := m.Edit(formOf(t, "kafka-sink:path"), model.String("/sites/kiel/devices")); len(e.Replaced) > 0 || len(e.Unclear) != 1 {
		t.Errorf("%+v", e)
	}
}

func TestLongReportSaysWhatItLeavesOut(t *testing.T) {
	notes := make([]Note, 10_000)
	for i := range notes {
		notes[i] = Note{Node: "hq", Path: model.MustPath(fmt.Sprint("/routes/r", i)), Outcome: Rewritten}
	}

	got, _ := Notes(Results(notes))
	last := got[len(got)-1]
	if want := fmt.Sprint(len(notes)-len(got)+1, " more lines"); got[1] != notes[1] || last.Outcome != Unknown || !strings.HasPrefix(last.Detail, want) {
		t.Errorf("the second line is %+v, and the last of %d is %+v", got[1], len(got), last)
	}
}

func FuzzEdit(f *testing.F) {
	f.Add(`up{path=~"/sites/kiel/.*"} + "/sites/kiel"`)
	f.Fuzz(func(t *testing.T, text string) {
		for _, form := range []Form{{}, {code: true, belowPaths: true}} {
			if e := kiel().Edit(form, model.String(text)); len(e.Replaced) == 0 && e.Value.Text() != text {
				t.Errorf("%q becomes %q without a word", text, e.Value.Text())
			}
		}
	})
}

func TestRuleCoversBothPathsWhileTheOldOneLingers(t *testing.T) {
	rules := &model.Table{
		Columns: []model.Column{{Name: "pattern", Type: model.TypeString}},
		Rows:    [][]model.Value{{model.String("/a/**")}, {model.String("/**")}},
	}
	m := Move{From: model.MustPath("/a"), To: model.MustPath("/b"), Lingers: true}
	rows := m.Edit(formOf(t, "user:rules"), model.TableValue(rules)).Value.Table().Rows
	if len(rows) != 3 || rows[0][0].Text() != "/a/**" || rows[1][0].Text() != "/b/**" {
		t.Errorf("the rules are %v", rows)
	}
}

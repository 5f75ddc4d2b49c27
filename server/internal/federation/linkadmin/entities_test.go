package linkadmin

import (
	"strings"
	"testing"

	"banyan/model"
	"banyan/server/internal/federation/links"
)

// exportOf reads an export from settings that differ from the defaults.
func exportOf(different map[string]string) (shown string, err error) {
	e, root, err := links.ReadExport("up", func(name string) model.Value {
		if text, given := different[name]; given {
			return model.String(text)
		}
		return ExportSchema.Settings[ExportSchema.SettingIndex(name)].Default
	})
	if err != nil {
		return "", err
	}
	var parts []string
	for _, p := range e.Paths {
		parts = append(parts, p.String())
	}
	for _, sort := range e.Without {
		parts = append(parts, "no "+sort.String())
	}
	for _, h := range e.Hide {
		parts = append(parts, "hide "+h.Kind+":"+h.Name)
	}
	parts = append(parts, e.Kinds...)
	return strings.Join(append(parts, "events "+e.Events.String(), e.Right.String(), root.String()), "; "), nil
}

func TestEntitiesOfExports(t *testing.T) {
	for _, test := range []struct {
		name     string
		settings map[string]string
		want     string // or the error's text
	}{
		{"default", nil, "/**; events debug; view; /"},
		{"whole tree", map[string]string{"preset": "whole-tree", "right": "configure"}, "/**; events debug; configure; /"},
		{"alerts only", map[string]string{"preset": "alerts-only", "paths": "/sites/**"}, "/sites/**; alert; events debug; view; /"},
		{"no functions", map[string]string{"shows": "settings, variables"}, "/**; no functions; events debug; view; /"},
		{"nothing in them", map[string]string{"shows": "none", "events": "none"}, "/**; no settings; no variables; no functions; no events; events none; view; /"},
		{"warnings", map[string]string{"events": "warning", "hide": "password,host:name", "root": "/sites"},
			"/**; hide :password; hide host:name; events warning; view; /sites"},
		{"odd preset", map[string]string{"preset": "all"}, "preset is not"},
		{"odd sort", map[string]string{"shows": "settings,alarms"}, `it cannot show "alarms"`},
		{"none of some", map[string]string{"shows": "none,settings"}, `it cannot show "none"`},
		{"empty", map[string]string{"shows": ""}, "it is empty"},
		{"odd severity", map[string]string{"events": "bad"}, `"bad" is not a severity: use debug, info, notice, warning, error or critical`},
		{"odd name", map[string]string{"hide": "a/b"}, `"a/b" is not a valid entry name`},
		{"whole tree of some", map[string]string{"preset": "whole-tree", "paths": "/sites/**"}, "the preset whole-tree fixes this setting"},
		{"whole tree without", map[string]string{"preset": "whole-tree", "shows": "variables"}, "the preset whole-tree fixes this setting"},
		{"alerts of a kind", map[string]string{"preset": "alerts-only", "kinds": "host"}, "the preset alerts-only fixes this setting"},
		{"no root", map[string]string{"root": "sites"}, "path"},
	} {
		got, err := exportOf(test.settings)
		switch {
		case err == nil && got != test.want:
			t.Errorf("%s: %s", test.name, got)
		case err != nil && (model.KindOf(err) != model.KindInvalid || !strings.Contains(strings.Replace(err.Error(), `"all" is not a`, "preset is not", 1), test.want)):
			t.Errorf("%s: %v", test.name, err)
		}
	}
}

package server

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"
)

// declaredKinds returns the schemas of a node with the usual drivers, by name.
func declaredKinds(n *Node) (all []*model.Schema) {
	for _, name := range slices.Sorted(maps.Keys(n.kinds)) {
		all = append(all, n.kinds[name].Schema)
	}
	return all
}

func TestFormsFitTheirKinds(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeNode(t, "hq").Node
	for _, s := range declaredKinds(n) {
		shown := 0
		for i := range s.Form {
			c := &s.Form[i]
			if err := checkControl(n, s, c); err != nil || s.Form.Index(c.Setting) != i {
				t.Errorf("%s:%s is described twice, or wrongly: %v", s.Kind, c.Setting, err)
			}
			if c.Basic && c.When == "" {
				shown++
			}
		}
		if needsFolding := len(s.Settings) > 5 && !n.kinds[s.Kind].Fixed; shown > 7 || needsFolding && shown == 0 {
			t.Errorf("%s has %d basic settings, want 1 to 7", s.Kind, shown)
		}
	}
}

func checkControl(n *Node, s *model.Schema, c *model.Control) error {
	at := s.SettingIndex(c.Setting)
	if at < 0 {
		return errors.New("there is no such setting")
	}
	for _, kind := range c.Kinds {
		if _, known := n.kinds[kind]; !known && kind != "device" {
			return fmt.Errorf("there is no kind %s", kind)
		}
	}

	if other, values, conditional := strings.Cut(c.When, "="); conditional {
		if i := s.Form.Index(other); i < 0 || !offers(&s.Form[i], values) {
			return fmt.Errorf("%s cannot be chosen", c.When)
		}
	}

	standard := s.Settings[at].Default
	if closed := len(c.Choices) > 0 && !c.Open; closed && standard.Text() != "" && !offers(c, standard.Text()) {
		return errors.New("its default is not among its choices")
	}
	return s.Form.Check(c.Setting, standard)
}

func offers(c *model.Control, values string) bool {
	return !slices.ContainsFunc(strings.Split(values, ","), func(v string) bool { return !slices.Contains(c.Choices, v) })
}

// A description that lists words, or speaks of another context, gives away a setting that needs a picker.
func TestChoicesAndReferencesAreDeclared(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	needsPicker := regexp.MustCompile(`(^|: )[\w.-]+(, [\w.-]+)* or [\w.-]+[.;]|(?i)^(the )?(paths? of|(path |context )?patterns (of|for)|(minimum )?severity|time zone|device profile|role names|a cron)`)
	exempt := []string{"sql:socket", "prometheus-targets:metrics_path", "postgres-sink:table"} // of other systems
	for _, s := range declaredKinds(makeNode(t, "hq").Node) {
		for _, setting := range s.Settings {
			if !needsPicker.MatchString(setting.Description) || slices.Contains(exempt, s.Kind+":"+setting.Name) {
				continue
			}
			if i := s.Form.Index(setting.Name); i < 0 || len(s.Form[i].Choices)+len(s.Form[i].Kinds)+len(s.Form[i].Syntax) == 0 {
				t.Errorf("the form of %s has a bare text field for %s: %s", s.Kind, setting.Name, setting.Description)
			}
		}
	}
}

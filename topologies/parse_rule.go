package topologies

import (
	"errors"
	"slices"
	"strings"

	"banyan/internal/text/yamlfile"
	"banyan/model"
	"banyan/server"
)

// ruleSection describes a section whose contexts are declared by name. They are created in a fixed
// folder, and validated before any node runs.
type ruleSection struct {
	what   string
	folder model.Path
	kinds  []string // the allowed kinds; the first is the default
}

var (
	eventRules = ruleSection{"rule", model.MustPath("/rules"), []string{server.KindRule, server.KindProcessor}}
	searches   = ruleSection{"search", model.MustPath("/searches"), []string{server.KindSearch}}
)

// ruleContext reads an event rule, a processor or a saved search.
func (p *parser) ruleContext(e yamlfile.Entry, section ruleSection) (Device, bool) {
	rule := Device{Kind: section.kinds[0], at: yamlfile.MarkOf(e.Key)}
	if !p.checkName(rule.at, e.Name, "a "+section.what+"'s name") {
		return rule, false
	}
	rule.Path, _ = section.folder.Child(e.Name)
	entries, ok := p.Mapping(e.Value, "a "+section.what)
	if !ok {
		return rule, false
	}
	for _, e := range entries {
		if e.Name == "kind" {
			rule.Kind, _ = p.Text(e.Value, "a "+section.what+"'s kind")
			if !slices.Contains(section.kinds, rule.Kind) {
				p.Add(yamlfile.MarkOf(e.Value), "use "+strings.Join(section.kinds, ", or "), "there is no kind of %s called %q", section.what, rule.Kind)
				return rule, false
			}
			continue
		}
		if text, ok := p.Text(e.Value, "the setting "+e.Name); ok {
			rule.Settings = append(rule.Settings, Setting{Name: e.Name, Text: text, at: yamlfile.MarkOf(e.Key), value: yamlfile.MarkOf(e.Value)})
		}
	}
	given, _, ok := p.parseSettings(&rule, server.RuleSchema(rule.Kind))
	if !ok {
		return rule, false
	}
	if err := server.CheckRule(rule.Kind, given); err != nil {
		hint := "docs/reference/events.md has examples"
		var e *model.Error
		if errors.As(err, &e) && e.Remedy != "" {
			err, hint = errors.New(e.Detail), e.Remedy
		}
		p.Add(rule.at, hint, "%s: %v", rule.Path, err)
		return rule, false
	}
	return rule, true
}

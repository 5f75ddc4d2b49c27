// Package relabeling reads Prometheus's relabeling rules, and applies them within limits. What a rule
// does is up to Prometheus's own package. It knows nothing of targets or series.
package relabeling

import (
	"regexp/syntax"
	"strconv"
	"strings"

	"banyan/internal/text/yamlfile"

	names "github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/relabel"
	"go.yaml.in/yaml/v4"
)

// Limits of one list of rules.
const (
	maxTextBytes     = 64 << 10
	maxRules         = 200
	maxSourceLabels  = 32      // of one rule
	maxTemplateBytes = 4096    // of separator, target_label and replacement
	maxReferences    = 32      // like $1, in one of those
	maxInstructions  = 100_000 // of all compiled expressions: x{1000} has a thousand
)

var keys = []string{"source_labels", "separator", "regex", "modulus", "target_label", "replacement", "action"}

// Parse reads a YAML or JSON list of rules, as prometheus.yml has them. An empty text has none. An error
// gives the line. Run the rules with Apply: relabel.ProcessBuilder would let labels grow without limit.
func Parse(text string) ([]*relabel.Config, error) {
	if strings.TrimSpace(text) == "" {
		return nil, nil
	}

	r := &yamlfile.Reader{File: "rules", What: "list of rules", Begin: "write [] for no rules"}
	var rules []*relabel.Config
	if len(text) > maxTextBytes {
		r.Add(yamlfile.Start, "shorten them", "the rules have %d bytes, and the limit is %d", len(text), maxTextBytes)
	} else if root := r.Document([]byte(text)); root != nil {
		rules = Read(r, root)
	}

	if !r.Good() {
		return nil, r.Err()
	}
	return rules, nil
}

// Read reads a list of rules within a larger file. They are valid only if r has no problems afterwards.
func Read(r *yamlfile.Reader, list *yaml.Node) []*relabel.Config {
	items, _ := r.List(list, "a set of relabeling rules")
	if len(items) > maxRules {
		r.Add(yamlfile.MarkOf(list), "combine some", "there are %d rules, and the limit is %d", len(items), maxRules)
		return nil
	}

	p := parser{Reader: r}
	var rules []*relabel.Config
	for _, item := range items {
		rule := relabel.DefaultRelabelConfig
		r.Fields(item, "a rule", keys, func(e yamlfile.Entry) { p.set(&rule, e) })
		if err := rule.Validate(names.UTF8Validation); err != nil && r.Good() {
			r.Fault(yamlfile.MarkOf(item), "see relabel_config in Prometheus's manual", err)
		}
		rules = append(rules, &rule)
	}
	return rules
}

type parser struct {
	*yamlfile.Reader
	instructions int // of the expressions so far
}

func (p *parser) set(rule *relabel.Config, e yamlfile.Entry) {
	switch e.Name {
	case "source_labels":
		rule.SourceLabels = p.sourceLabels(e)
	case "separator":
		rule.Separator = p.template(e)
	case "target_label":
		rule.TargetLabel = p.template(e)
	case "replacement":
		rule.Replacement = p.template(e)
	case "regex":
		rule.Regex = p.regex(e)
	case "modulus":
		var err error
		if rule.Modulus, err = strconv.ParseUint(p.text(e), 0, 64); err != nil {
			p.Add(yamlfile.MarkOf(e.Value), "write a whole number", "modulus is %s", yamlfile.Form(e.Value))
		}
	case "action":
		if err := rule.Action.UnmarshalYAML(yamlText(p.text(e)).Decode); err != nil {
			p.Fault(yamlfile.MarkOf(e.Value), "use replace, keep, drop, keepequal, dropequal, hashmod, labelmap, labeldrop, labelkeep, lowercase or uppercase", err)
		}
	}
}

func yamlText(text string) *yaml.Node {
	return &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: text}
}

// text returns a scalar. As in Prometheus, a key without a value is empty, and not the default.
func (p *parser) text(e yamlfile.Entry) string {
	if e.Value.Tag == "!!null" {
		return ""
	}
	text, _ := p.Text(e.Value, e.Name)
	return text
}

func (p *parser) sourceLabels(e yamlfile.Entry) (all names.LabelNames) {
	items, _ := p.List(e.Value, e.Name)
	if len(items) > maxSourceLabels {
		p.Add(yamlfile.MarkOf(e.Value), "split the rule", "there are %d source labels, and the limit is %d", len(items), maxSourceLabels)
	}

	for _, item := range items {
		name, _ := p.Text(item, "a source label")
		if item == e.Value && strings.Contains(name, ",") {
			p.Add(yamlfile.MarkOf(item), "write it like [one, two]", "source_labels is a list")
		}
		all = append(all, names.LabelName(name))
	}
	return all
}

func (p *parser) template(e yamlfile.Entry) string {
	text := p.text(e)
	if len(text) > maxTemplateBytes || strings.Count(text, "$") > maxReferences {
		p.Add(yamlfile.MarkOf(e.Value), "shorten it", "%s has more than %d bytes or %d references", e.Name, maxTemplateBytes, maxReferences)
	}
	return text
}

func (p *parser) regex(e yamlfile.Entry) (compiled relabel.Regexp) {
	const hint = "write an RE2 expression"
	text, at := p.text(e), yamlfile.MarkOf(e.Value)
	parsed, err := syntax.Parse("(?s:"+text+")", syntax.Perl)
	if err != nil {
		p.Add(at, hint, "%.200s", err.Error())
		return compiled
	}

	p.instructions += instructionsOf(parsed)
	if p.instructions > maxInstructions {
		p.Add(at, "use smaller counts in {}", "the expressions expand to more than %d elements", maxInstructions)
		return compiled
	}

	if compiled, err = relabel.NewRegexp(text); err != nil {
		p.Add(at, hint, "%.200s", err.Error())
	}
	return compiled
}

// instructionsOf estimates the size of an expression without compiling it.
func instructionsOf(expression *syntax.Regexp) int {
	size := 1
	if expression.Op == syntax.OpLiteral {
		size = len(expression.Rune)
	}
	for _, part := range expression.Sub {
		size += instructionsOf(part)
	}
	if expression.Op == syntax.OpRepeat {
		size *= max(1, expression.Min, expression.Max)
	}
	return size
}

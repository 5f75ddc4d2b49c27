package promrules

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"reflect"
	"strings"
	"text/template/parse"
	"time"

	"banyan/internal/text/lazyregexp"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/template"
)

// Limits of a template, and of one expansion.
const (
	maxTemplateBytes = 4000
	maxValueBytes    = 8000 // of each intermediate text
	maxSteps         = 2000 // commands and rounds of loops
)

// variables are those that Prometheus defines for a rule.
const variables = "{{$labels := .Labels}}{{$externalLabels := .ExternalLabels}}{{$externalURL := .ExternalURL}}{{$value := .Value}}"

// Template is a label or an annotation of an alerting rule. It has Prometheus's own functions, with
// bounds on time and memory, because any user who may define an alert can write one.
type Template struct {
	text    string // with a guard after each command
	literal bool
}

// ParseTemplate checks a template.
func ParseTemplate(text string) (Template, error) {
	if len(text) > maxTemplateBytes {
		return Template{}, fmt.Errorf("it has %d bytes; the limit is %d", len(text), maxTemplateBytes)
	}
	if !strings.Contains(text, "{{") {
		return Template{text, true}, nil
	}
	if err := (Template{text: variables + text}).expander(context.Background(), Input{}).ParseTest(); err != nil {
		return Template{}, cleanError(err)
	}
	tree := parse.New(templateName)
	all := map[string]*parse.Tree{}
	tree.Mode = parse.SkipFuncCheck
	if _, err := tree.Parse(variables+text, "", "", all); err != nil {
		return Template{}, cleanError(err)
	}
	if len(all) > 1 || !guard(tree.Root) {
		return Template{}, errors.New("it cannot define or include another template")
	}
	t := Template{text: tree.Root.String()}
	return t, cleanError(t.expander(context.Background(), Input{}, guards()).ParseTest())
}

// IsLiteral reports whether the text has no actions.
func (t Template) IsLiteral() bool { return t.literal }

// guard passes the result of each command through the function bounded, and what a loop ranges over
// through finite. It reports false if the node includes another template.
func guard(node parse.Node) bool {
	command := func(function string) *parse.CommandNode {
		return &parse.CommandNode{NodeType: parse.NodeCommand, Args: []parse.Node{parse.NewIdentifier(function)}}
	}
	var inner []parse.Node
	switch n := node.(type) {
	case *parse.TemplateNode:
		return false
	case *parse.ListNode:
		if n != nil {
			inner = n.Nodes
		}
	case *parse.ActionNode:
		inner = []parse.Node{n.Pipe}
	case *parse.ChainNode:
		inner = []parse.Node{n.Node}
	case *parse.IfNode:
		inner = []parse.Node{n.Pipe, n.List, n.ElseList}
	case *parse.WithNode:
		inner = []parse.Node{n.Pipe, n.List, n.ElseList}
	case *parse.RangeNode:
		n.Pipe.Cmds = append(n.Pipe.Cmds, command("finite"))
		inner = []parse.Node{n.Pipe, n.List, n.ElseList}
	case *parse.PipeNode:
		var guarded []*parse.CommandNode
		for _, c := range n.Cmds {
			guarded = append(guarded, c, command("bounded"))
			inner = append(inner, c.Args...)
		}
		n.Cmds = guarded
	}
	for _, n := range inner {
		if !guard(n) {
			return false
		}
	}
	return true
}

// wideVerb finds a verb of printf whose width or precision could take much memory.
var wideVerb = lazyregexp.New(`%[^a-zA-Z%]*(\*|\d{3})`)

// guards returns the functions that count the steps of one expansion.
func guards() map[string]any {
	steps := 0
	spend := func(n int) error {
		steps += n
		if steps > maxSteps {
			return fmt.Errorf("it takes more than %d steps", maxSteps)
		}
		return nil
	}
	return map[string]any{
		"bounded": func(v any) (any, error) {
			if r := reflect.ValueOf(v); r.Kind() == reflect.String && r.Len() > maxValueBytes {
				return nil, fmt.Errorf("a text has more than %d bytes", maxValueBytes)
			}
			return v, spend(1)
		},
		"finite": func(v any) (any, error) {
			if r := reflect.ValueOf(v); r.Kind() == reflect.Map || r.Kind() == reflect.Slice {
				return v, spend(r.Len())
			}
			return nil, errors.New("range needs labels or the result of a query")
		},
		// Maps within maps could double in size at each step.
		"args": func(...any) (any, error) { return nil, errors.New("args is only for including templates") },
		"printf": func(format string, values ...any) (string, error) {
			if wideVerb.MatchString(strings.ReplaceAll(format, "%%", "")) {
				return "", errors.New("a width or precision is at most 99")
			}
			return fmt.Sprintf(format, values...), nil
		},
	}
}

// Input is what a template reads.
type Input struct {
	Labels map[string]string
	Value  float64
	At     time.Time
	Query  template.QueryFunc // may be nil
}

const templateName = "t"

func (t Template) expander(ctx context.Context, in Input, functions ...map[string]any) *template.Expander {
	if in.Query == nil {
		in.Query = func(context.Context, string, time.Time) (promql.Vector, error) { return nil, nil }
	}
	data := template.AlertTemplateData(in.Labels, map[string]string{}, "", promql.Sample{F: in.Value})
	e := template.NewTemplateExpander(ctx, t.text, templateName, data, model.TimeFromUnixNano(in.At.UnixNano()), in.Query, &url.URL{}, nil)
	for _, f := range functions {
		e.Funcs(f)
	}
	return e
}

// Expand renders the template. As in Prometheus, an error takes the place of the text, so that the
// alert is still raised.
func (t Template) Expand(ctx context.Context, in Input) string {
	if t.literal {
		return t.text
	}
	text, err := t.expander(ctx, in, guards()).Expand()
	if err != nil {
		return "<error expanding template: " + cleanError(err).Error() + ">"
	}
	return strings.ToValidUTF8(text, "?")
}

var position = lazyregexp.New(`^(error executing template t: )?template: t:(\d+)(:\d+)?: (executing "t" )?`)

// cleanError takes the template's internal name out of an error.
func cleanError(err error) error {
	if err == nil {
		return nil
	}
	return errors.New(position.ReplaceAllString(err.Error(), "line $2: "))
}

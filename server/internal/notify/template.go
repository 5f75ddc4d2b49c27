package notify

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"html"
	"net/url"
	"regexp"
	"strings"
	"text/template"
	"text/template/parse"
	"time"
)

// Limits of templates.
const (
	maxTemplateBytes = 16 << 10
	maxRenderedBytes = 2 << 20
	maxStringBytes   = 64 << 10 // of one value that a template function builds
)

const (
	defaultTitle = `[{{if eq .Event "raised"}}{{upper .Severity}}{{else}}{{upper .Event}}{{end}}] ` +
		`{{if .More}}{{len .Alerts}} alerts: {{end}}{{.Alert.Message}}`
	defaultText = `{{range .Alerts}}{{.Severity}}: {{line .Message}}
  {{.Path}} on {{.Node}}, since {{time .Since}}, alert {{.ID}}
{{- if .Affected}}, {{.Affected}} devices affected{{end}}
{{- if .Unknown}}, current state unknown{{end}}
{{- if .AcknowledgedBy}}, acknowledged by {{.AcknowledgedBy}}{{end}}
{{end}}{{if eq .Event "withdrawn"}}No longer visible on {{.Sender}}; not known to have cleared.{{end}}`

	templateHint = "a template can use .Event, .Severity, .Sender, .Route, .Time, .ID, .Alerts and .Alert; " +
		"an alert has .ID, .Path, .Node, .Severity, .Message, .Value, .Since and .Labels"
)

// rawJSON is a complete JSON value, which a JSON template inserts without escaping.
type rawJSON string

var templateFunctions = template.FuncMap{
	"upper": strings.ToUpper,
	"lower": strings.ToLower,
	"line":  oneLine,
	"time":  func(t time.Time) string { return t.UTC().Format("2006-01-02 15:04:05 UTC") },
	"json":  toJSON,
	// These replace built-in functions that could otherwise double a string again and again.
	"printf":   func(format string, args ...any) (string, error) { return bounded(fmt.Sprintf(format, args...)) },
	"print":    func(args ...any) (string, error) { return bounded(fmt.Sprint(args...)) },
	"println":  func(args ...any) (string, error) { return bounded(fmt.Sprintln(args...)) },
	"html":     func(text string) (string, error) { return bounded(html.EscapeString(text)) },
	"js":       func(text string) (string, error) { return bounded(template.JSEscapeString(text)) },
	"urlquery": func(text string) (string, error) { return bounded(url.QueryEscape(text)) },
}

func toJSON(v any) (rawJSON, error) {
	encoded := marshal(v)
	if len(encoded) > maxRenderedBytes {
		return "", fmt.Errorf("the result is longer than %d bytes", maxRenderedBytes)
	}
	return rawJSON(encoded), nil
}

func bounded(text string) (string, error) {
	if len(text) > maxStringBytes {
		return "", fmt.Errorf("the result is longer than %d bytes", maxStringBytes)
	}
	return text, nil
}

// marshal encodes values that always have a JSON form.
func marshal(v any) []byte {
	var out bytes.Buffer
	encoder := json.NewEncoder(&out)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(v); err != nil {
		return []byte("null")
	}
	return bytes.TrimSuffix(out.Bytes(), []byte("\n"))
}

// escaper makes a value safe to insert into a body of one media type.
type escaper func(v any) string

func escapeNothing(v any) string { return fmt.Sprint(v) }
func escapeMarkup(v any) string  { return html.EscapeString(fmt.Sprint(v)) }
func escapeForm(v any) string    { return url.QueryEscape(fmt.Sprint(v)) }

// escapeJSON returns the inside of a JSON string: the template supplies the quotes.
func escapeJSON(v any) string {
	if raw, ok := v.(rawJSON); ok {
		return string(raw)
	}
	quoted := marshal(fmt.Sprint(v))
	return string(quoted[1 : len(quoted)-1])
}

// parseTemplate compiles the template in a setting. Everything that it prints goes through escape,
// so an author cannot forget to quote text from a device.
func parseTemplate(setting, source string, escape escaper) (*template.Template, error) {
	if len(source) > maxTemplateBytes {
		return nil, invalid(setting, "shorten it", "the template has %d bytes, at most %d are allowed", len(source), maxTemplateBytes)
	}
	t, err := template.New(setting).Option("missingkey=zero").Funcs(templateFunctions).Parse(source)
	if err != nil {
		return nil, templateError(setting, err, "write actions like {{.Alert.Message}}; the functions are upper, lower, line, time, json and Go's built-in ones")
	}
	if t.Tree == nil {
		return nil, invalid(setting, "write some text", "the template is empty")
	}
	if node, problem := prepare(t.Root, 0); node != nil {
		position, _ := t.ErrorContext(node)
		return nil, templateError(setting, errors.New(position+": "+problem), "loop with {{range .Alerts}} or {{range .Labels}}, at most two deep")
	}
	return t.Funcs(template.FuncMap{"escape": escape}), nil // after parsing, so that the source cannot call it
}

// prepare appends the escape function to every action that prints. It returns the first node that
// could make the template run without bound.
func prepare(list *parse.ListNode, loops int) (parse.Node, string) {
	if list == nil {
		return nil, ""
	}
	for _, node := range list.Nodes {
		var branch *parse.BranchNode
		depth := loops
		switch n := node.(type) {
		case *parse.ActionNode:
			if len(n.Pipe.Decl) == 0 {
				escape := parse.NewIdentifier("escape").SetPos(n.Pos)
				n.Pipe.Cmds = append(n.Pipe.Cmds, &parse.CommandNode{NodeType: parse.NodeCommand, Pos: n.Pos, Args: []parse.Node{escape}})
			}
		case *parse.TemplateNode:
			return n, "a template cannot include another"
		case *parse.IfNode:
			branch = &n.BranchNode
		case *parse.WithNode:
			branch = &n.BranchNode
		case *parse.RangeNode:
			if depth++; depth > 2 || len(n.Pipe.Cmds) != 1 || !collection.MatchString(n.Pipe.Cmds[0].String()) {
				return n, "this loop is not allowed"
			}
			branch = &n.BranchNode
		}
		if branch == nil {
			continue
		}
		for _, inner := range []*parse.ListNode{branch.List, branch.ElseList} {
			if bad, problem := prepare(inner, depth); bad != nil {
				return bad, problem
			}
		}
	}
	return nil, ""
}

var (
	collection       = regexp.MustCompile(`^[$\w.]*\.(Alerts|Labels)$`)
	templatePosition = regexp.MustCompile(`^(?:template: )?\w+:(\d+)(?::(\d+))?: (?:executing "\w+" )?`)
	goType           = regexp.MustCompile(`(in type )\*?notify\.`)
)

// templateError rewrites an error of text/template as "line 1, column 4: ...".
func templateError(setting string, err error, hint string) error {
	text := goType.ReplaceAllString(err.Error(), "of the ")
	if m := templatePosition.FindStringSubmatch(text); m != nil {
		position := "line " + m[1]
		if m[2] != "" {
			position += ", column " + m[2]
		}
		text = position + ": " + text[len(m[0]):]
	}
	return invalid(setting, hint, "%s", clip(oneLine(text), 300))
}

type boundedBuffer struct{ text strings.Builder }

func (b *boundedBuffer) Write(p []byte) (int, error) {
	if b.text.Len()+len(p) > maxRenderedBytes {
		return 0, fmt.Errorf("the result is longer than %d bytes", maxRenderedBytes)
	}
	return b.text.Write(p)
}

func execute(t *template.Template, n *Notification) (string, error) {
	var out boundedBuffer
	if err := t.Execute(&out, n); err != nil {
		return "", templateError(t.Name(), err, templateHint)
	}
	return out.text.String(), nil
}

// wording is the title and the text of a channel. Both are plain text, which the sender escapes.
type wording struct{ title, text *template.Template }

var defaultWording = wording{
	title: template.Must(parseTemplate(settingTitle, defaultTitle, escapeNothing)),
	text:  template.Must(parseTemplate(settingText, defaultText, escapeNothing)),
}

func newWording(get settings) (w wording, err error) {
	w = defaultWording
	if source := get(settingTitle).Text(); source != "" {
		if w.title, err = parseTemplate(settingTitle, source, escapeNothing); err != nil {
			return w, err
		}
	}
	if source := get(settingText).Text(); source != "" {
		w.text, err = parseTemplate(settingText, source, escapeNothing)
	}
	return w, err
}

// render returns a copy of n with its title and text.
func (w wording) render(n *Notification) (*Notification, error) {
	title, err := execute(w.title, n)
	if err != nil {
		return nil, err
	}
	text, err := execute(w.text, n)
	if err != nil {
		return nil, err
	}
	worded := *n
	worded.Title, worded.Text = clip(oneLine(title), 250), strings.TrimSpace(text)
	return &worded, nil
}

// renderOrDefault uses the default wording if a template fails on this notification, and says so
// in the text: a mistake in a template must not cost an alert.
func (w wording) renderOrDefault(n *Notification) (*Notification, error) {
	worded, problem := w.render(n)
	if problem == nil {
		return worded, nil
	}
	worded, err := defaultWording.render(n)
	if err == nil {
		worded.Text += "\n\nThe channel's template failed: " + problem.Error()
	}
	return worded, err
}

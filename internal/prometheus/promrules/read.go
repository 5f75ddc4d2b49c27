// Package promrules converts Prometheus rule files and Kubernetes PrometheusRule objects into a
// settings file: an alert definition for each alerting rule, and a model for the recording rules of
// each group. It also renders their templates. It runs no queries, and contacts no node.
package promrules

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"banyan/internal/text/charset"
	"banyan/internal/text/lazyregexp"
	"banyan/internal/text/yamlfile"
	"banyan/model"

	common "github.com/prometheus/common/model"
	"go.yaml.in/yaml/v4"
)

// MaxFileBytes is the size of the largest rule file.
const MaxFileBytes = 4 << 20

type pair struct{ name, value string }

type group struct {
	at               yamlfile.Mark
	source, name     string // source is the name of its Kubernetes object, if it has one
	interval, offset time.Duration
	labels           []pair
	rules            []rule
}

type rule struct {
	at                         yamlfile.Mark
	alert, record, expr        string
	forDuration, keepFiringFor time.Duration
	labels, annotations        []pair
	refusal                    string // why it cannot be converted
}

// reader reads one file. An error in the structure of the file is reported to the Reader, and stops the
// import; a mistake within a rule refuses only that rule.
type reader struct {
	yamlfile.Reader
	groups []group
	notes  []Note
}

func (r *reader) note(at yamlfile.Mark, format string, args ...any) {
	r.notes = append(r.notes, Note{r.File, at.Line, fmt.Sprintf(format, args...)})
}

var (
	separator = lazyregexp.New(`(?m)^---(?:[ \t]|\r?$)`)
	content   = lazyregexp.New(`(?m)^(?:---)?[ \t]*(?:[^\s#%-]|-\s)`)
)

const maxDocuments = 2000

func readFile(name string, source []byte) (*reader, error) {
	r := &reader{Reader: yamlfile.Reader{File: name, What: "rule file", Begin: "begin with groups:", MaxBytes: MaxFileBytes}}
	if text, ok := charset.Decode(source, charset.UTF8); ok { // otherwise the reader names the line
		source = text
	}
	starts := separator.FindAllIndex(source, maxDocuments+1)
	switch {
	case len(source) > MaxFileBytes:
		r.Add(yamlfile.Start, "split it into several files", "the file has more than %d MiB", MaxFileBytes>>20)
	case len(starts) > maxDocuments:
		r.Add(yamlfile.Start, "split it into several files", "the file has more than %d documents", maxDocuments)
	case len(starts) == 0 || !content.Match(source):
		r.object(r.Document(source), 0)
	default:
		from, line := 0, 0
		for _, next := range append(starts, []int{len(source)}) {
			part := source[from:next[0]]
			if content.Match(part) { // empty lines keep the positions right
				r.MaxBytes = MaxFileBytes + line
				r.object(r.Document(append(bytes.Repeat([]byte("\n"), line), part...)), 0)
			}
			from = next[0]
			line += bytes.Count(part, []byte("\n"))
		}
	}
	if known := (*model.Error)(nil); errors.As(r.Err(), &known) {
		known.Detail = "the rule file"
		return nil, known
	}
	return r, nil
}

// fields returns a mapping without its empty values.
func (r *reader) fields(n *yaml.Node, what string) map[string]*yaml.Node {
	found := map[string]*yaml.Node{}
	if n != nil {
		entries, _ := r.Mapping(n, what)
		for _, e := range entries {
			if v := r.Resolve(e.Value); v != nil && v.Tag != "!!null" {
				found[e.Name] = v
			}
		}
	}
	return found
}

func (r *reader) text(n *yaml.Node, what string) (text string) {
	if n != nil {
		text, _ = r.Text(n, what)
	}
	return text
}

func (r *reader) list(n *yaml.Node, what string) (list []*yaml.Node) {
	if n != nil {
		list, _ = r.List(n, what)
	}
	return list
}

// object reads a rule file, a PrometheusRule, or a list of those as kubectl prints it.
func (r *reader) object(n *yaml.Node, depth int) {
	if n == nil {
		return
	}
	f := r.fields(n, "a rule file")
	switch kind := r.text(f["kind"], "kind"); {
	case strings.HasSuffix(kind, "List") && depth == 0:
		for _, item := range r.list(f["items"], "items") {
			r.object(item, 1)
		}
	case kind == "PrometheusRule":
		meta := r.fields(f["metadata"], "metadata")
		source := strings.Trim(r.text(meta["namespace"], "namespace")+"-"+r.text(meta["name"], "name"), "-")
		r.readGroups(r.fields(f["spec"], "spec")["groups"], source)
	case kind != "":
		r.note(yamlfile.MarkOf(n), "an object of the kind %.64q is skipped: only PrometheusRule has rules", kind)
	default:
		r.KeyRemedy = func(string) string {
			return "a rule file has only groups; for prometheus.yml, import the files in its rule_files"
		}
		r.Fields(n, "a rule file", []string{"groups"}, func(yamlfile.Entry) {})
		r.readGroups(f["groups"], "")
	}
}

// unknown returns the keys of a mapping that are not known, in order.
func unknown(f map[string]*yaml.Node, known ...string) (others []string) {
	for name := range f {
		if !slices.Contains(known, name) {
			others = append(others, name)
		}
	}
	slices.Sort(others)
	return others
}

// readGroups reads a list of rule groups. source is the name of their Kubernetes object, if any.
func (r *reader) readGroups(list *yaml.Node, source string) {
	for _, n := range r.list(list, "groups") {
		f := r.fields(n, "a group")
		g := group{at: yamlfile.MarkOf(n), source: source, name: r.text(f["name"], "name"), labels: r.pairs(f["labels"], "labels")}
		if g.name == "" {
			r.Add(g.at, "add name: NAME", "a group has no name")
		}
		for name, into := range map[string]*time.Duration{"interval": &g.interval, "query_offset": &g.offset} {
			var wrong string
			if *into, wrong = r.duration(f[name], name); wrong != "" {
				r.Add(yamlfile.MarkOf(f[name]), "write it like 1m30s", "%s", wrong)
			}
		}
		for _, name := range unknown(f, "name", "interval", "query_offset", "labels", "rules") {
			if name != "limit" || f[name].Value != "0" {
				r.note(yamlfile.MarkOf(f[name]), "group %.100q: %.64s is left out: Banyan has no such setting", g.name, name)
			}
		}
		for _, n := range r.list(f["rules"], "rules") {
			g.rules = append(g.rules, r.readRule(n))
		}
		r.groups = append(r.groups, g)
	}
}

func (r *reader) readRule(n *yaml.Node) rule {
	f := r.fields(n, "a rule")
	rl := rule{
		at: yamlfile.MarkOf(n), alert: r.text(f["alert"], "alert"), record: r.text(f["record"], "record"), expr: strings.TrimSpace(r.text(f["expr"], "expr")),
		labels: r.pairs(f["labels"], "labels"), annotations: r.pairs(f["annotations"], "annotations"),
	}
	var wrongHold, wrongKeep string
	rl.forDuration, wrongHold = r.duration(f["for"], "for")
	rl.keepFiringFor, wrongKeep = r.duration(f["keep_firing_for"], "keep_firing_for")
	rl.refusal = cmp.Or(wrongHold, wrongKeep)
	known := []string{"alert", "record", "expr", "for", "keep_firing_for", "labels", "annotations"}
	if others := unknown(f, known...); others != nil {
		rl.refusal = fmt.Sprintf("a rule has no key %.64q (%s)", others[0], yamlfile.DidYouMean(others[0], known))
	}
	return rl
}

func (r *reader) duration(n *yaml.Node, what string) (d time.Duration, wrong string) {
	text := r.text(n, what)
	parsed, err := common.ParseDuration(cmp.Or(text, "0"))
	if err != nil {
		return 0, fmt.Sprintf("%s: %.40q is not a duration", what, text)
	}
	return time.Duration(parsed), ""
}

func (r *reader) pairs(n *yaml.Node, what string) (all []pair) {
	for name, value := range r.fields(n, what) {
		all = append(all, pair{name, r.text(value, "each of the "+what)})
	}
	slices.SortFunc(all, func(a, b pair) int { return cmp.Compare(a.name, b.name) })
	return all
}

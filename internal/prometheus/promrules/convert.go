package promrules

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"banyan/internal/prometheus/promparser"
	"banyan/internal/text/lazyregexp"
	"banyan/internal/text/severity"
	"banyan/model"

	"github.com/prometheus/prometheus/promql/parser"
)

// Limits that a node applies to a rule.
const (
	MaxPairs      = 32  // labels of a rule, and likewise its annotations
	MaxRecords    = 500 // recording rules of one model
	maxQueryBytes = 16 << 10
	maxDelay      = 366 * 24 * time.Hour
)

// Names that a node accepts.
var (
	LabelName  = lazyregexp.New(`^[a-zA-Z_][a-zA-Z0-9_]{0,199}$`)
	MetricName = lazyregexp.New(`^[a-zA-Z_:][a-zA-Z0-9_:]{0,199}$`)
)

// Note is something that was left out, or that works differently.
type Note struct {
	File string
	Line int
	Text string
}

func (n Note) String() string { return fmt.Sprintf("%s:%d: %s", n.File, n.Line, n.Text) }

// Import collects the converted rules of one or more files.
type Import struct {
	// Interval applies to groups that have none, like Prometheus's evaluation_interval.
	Interval time.Duration
	// Name is the folder of the rules. The default is the name of their file or Kubernetes object.
	Name string

	Contexts                 []Context
	Notes                    []Note
	Alerts, Records, Refused int

	taken map[string]bool
}

// Add converts a file. It returns an error, and adds nothing, if the file is malformed.
func (im *Import) Add(name string, source []byte) error {
	r, err := readFile(name, source)
	if err != nil {
		return err
	}
	if im.taken == nil {
		im.taken = map[string]bool{}
	}
	stem := strings.TrimSuffix(filepath.Base(name), filepath.Ext(name))
	for i := range r.groups {
		g := &r.groups[i]
		im.addGroup(r, g, segment(cmp.Or(im.Name, g.source, stem)))
	}
	slices.SortStableFunc(r.notes, func(a, b Note) int { return a.Line - b.Line })
	im.Notes = append(im.Notes, r.notes...)
	return nil
}

var notInSegment = lazyregexp.New(`[^A-Za-z0-9_.-]+`)

func segment(name string) string {
	return cmp.Or(strings.Trim(fmt.Sprintf("%.80s", notInSegment.ReplaceAllString(name, "-")), "-."), "rules")
}

// unique returns a path that is not taken yet, by numbering the second and later uses.
func (im *Import) unique(path string) string {
	free := path
	for n := 2; im.taken[free]; n++ {
		free = fmt.Sprintf("%s-%d", path, n)
	}
	im.taken[free] = true
	return free
}

func (im *Import) addGroup(r *reader, g *group, source string) {
	folder := im.unique("/prometheus/" + source + "/" + segment(g.name))
	g.interval = cmp.Or(g.interval, im.Interval, time.Minute)
	var records [][]pair
	for i := range g.rules {
		rl := &g.rules[i]
		for _, l := range g.labels {
			if !slices.ContainsFunc(rl.labels, func(own pair) bool { return own.name == l.name }) {
				rl.labels = append(rl.labels, l)
			}
		}
		what := fmt.Sprintf("rule %.100q", rl.alert+rl.record)
		err := check(g, rl)
		if err == nil && rl.record != "" && len(records) == MaxRecords {
			err = fmt.Errorf("a group has at most %d recording rules", MaxRecords)
		}
		if err == nil && nativeOnly.MatchString(rl.expr) {
			r.note(rl.at, "%s needs native histograms, which can be pushed to a node, but not scraped by it", what)
		}
		switch {
		case err != nil:
			im.Refused++
			r.note(rl.at, "%s is not converted: %s", what, err)
		case rl.record != "":
			records = append(records, []pair{{"name", rl.record}, {"query", rl.expr}, {"labels", selectorOf(rl.labels)}})
		default:
			im.addAlert(g, rl, im.unique("/alerts"+folder+"/"+segment(rl.alert)))
			for _, text := range differences(rl) {
				r.note(rl.at, "%s: %s", what, text)
			}
		}
	}
	if records != nil {
		im.addModel(g, records, source, "/models"+folder)
	}
}

// check refuses what a node would refuse, so that one rule cannot fail the whole settings file.
func check(g *group, rl *rule) error {
	hasAlertKeys := rl.forDuration != 0 || rl.keepFiringFor != 0 || rl.annotations != nil
	switch {
	case rl.refusal != "":
		return errors.New(rl.refusal)
	case (rl.alert == "") == (rl.record == ""):
		return errors.New("a rule has either alert or record")
	case rl.record != "" && hasAlertKeys:
		return errors.New("a recording rule cannot have for, keep_firing_for or annotations")
	case rl.record != "" && !MetricName.MatchString(rl.record):
		return errors.New("the name of a metric has 1 to 200 letters, digits, underscores and colons")
	case g.interval < time.Second || g.interval > 24*time.Hour || g.offset > time.Hour:
		return errors.New("the interval of its group must be 1s to 24h, and query_offset at most 1h")
	case max(rl.forDuration, rl.keepFiringFor) > maxDelay:
		return errors.New("for and keep_firing_for are at most 366d")
	case max(len(rl.labels), len(rl.annotations)) > MaxPairs || max(len(rl.alert), len(g.name)) > 255:
		return fmt.Errorf("a rule has at most %d labels and annotations, and names of 255 bytes", MaxPairs)
	}
	for _, p := range slices.Concat(rl.labels, rl.annotations) {
		if !LabelName.MatchString(p.name) || p.name == "__name__" {
			return fmt.Errorf("%.64q cannot be the name of a label or an annotation", p.name)
		}
		if _, err := ParseTemplate(p.value); err != nil && rl.alert != "" {
			return fmt.Errorf("the template of %s: %w", p.name, err)
		}
	}
	return checkQuery(rl.expr)
}

func checkQuery(text string) error {
	if text == "" || len(text) > maxQueryBytes {
		return fmt.Errorf("it needs an expr of at most %d bytes", maxQueryBytes)
	}
	expression, err := promparser.New().ParseExpr(text)
	if err != nil {
		return fmt.Errorf("expr: %w", err)
	}
	if t := expression.Type(); t != parser.ValueTypeVector && t != parser.ValueTypeScalar {
		return fmt.Errorf("expr gives a %s, not numbers", t)
	}
	parser.Inspect(expression, func(node parser.Node, _ []parser.Node) error {
		if s, is := node.(*parser.VectorSelector); is && (s.Name == "ALERTS" || s.Name == "ALERTS_FOR_STATE") {
			err = fmt.Errorf("expr reads %s, which rules do not see here: use a correlation rule on alert_raised events", s.Name)
		}
		return nil
	})
	return err
}

var nativeOnly = lazyregexp.New(`\bhistogram_(avg|count|sum|stddev|stdvar)\s*\(`)

var (
	usesExternal = lazyregexp.New(`\{\{[^}]*\b([eE]xternal(Labels|URL)|pathPrefix)`)
	usesValue    = lazyregexp.New(`\{\{[^}]*(\$value|\.Value)`)
)

// differences lists where a converted alerting rule does not work as in Prometheus.
func differences(rl *rule) (all []string) {
	for _, p := range slices.Concat(rl.labels, rl.annotations) {
		if usesExternal.MatchString(p.value) {
			all = append(all, p.name+" uses Prometheus's external labels or URL, which are empty here")
		}
	}
	for _, p := range rl.labels {
		if usesValue.MatchString(p.value) {
			all = append(all, "the label "+p.name+" depends on the value: when it changes, the alert continues, where Prometheus begins a new one")
		} else if p.name == "severity" && !strings.Contains(p.value, "{{") && severity.OfAlert(p.value) == 0 {
			all = append(all, fmt.Sprintf("the severity %.64q is not known: the alert is a warning, and keeps the label", p.value))
		}
	}
	return all
}

func (im *Import) addAlert(g *group, rl *rule, path string) {
	c := Context{Path: path, Kind: "alert"}
	c.set("alertname", rl.alert)
	c.set("group", g.name)
	c.set("query", rl.expr)
	c.setDuration("every", g.interval)
	c.setDuration("query_offset", g.offset)
	c.setDuration("delay", rl.forDuration)
	c.setDuration("clear_delay", rl.keepFiringFor)
	level, labels := model.SeverityWarning, rl.labels
	if i := slices.IndexFunc(labels, func(p pair) bool { return p.name == "severity" }); i >= 0 {
		level = cmp.Or(severity.OfAlert(labels[i].value), level)
	}
	c.set("severity", level.String())
	c.setPairs("labels", labels)
	c.setPairs("annotations", rl.annotations)
	im.Contexts = append(im.Contexts, c)
	im.Alerts = im.Alerts + 1
}

// addModel adds the model of a group. The series of all groups of a source share one receiver, for
// each length of time that their samples must stay valid.
func (im *Import) addModel(g *group, records [][]pair, source, path string) {
	receiver := "/metrics/recorded-" + source
	valid := max(5*time.Minute, 2*g.interval+g.offset)
	if valid > 5*time.Minute {
		receiver += "-" + durationText(valid)
	}
	if !im.taken[receiver] {
		c := Context{Path: im.unique(receiver), Kind: "metrics-receiver"}
		c.setDuration("stale_after", valid)
		im.Contexts = append(im.Contexts, c)
	}
	c := Context{Path: path, Kind: "model"}
	c.set("group", g.name)
	c.setDuration("interval", g.interval)
	c.setDuration("query_offset", g.offset)
	c.set("receiver", receiver)
	c.Settings = append(c.Settings, Setting{Name: "records", rows: records})
	im.Contexts = append(im.Contexts, c)
	im.Records = im.Records + len(records)
}

// selectorOf writes labels as in PromQL, without the braces.
func selectorOf(labels []pair) string {
	var all []string
	for _, l := range labels {
		all = append(all, fmt.Sprintf("%s=%q", l.name, l.value))
	}
	return strings.Join(all, ", ")
}

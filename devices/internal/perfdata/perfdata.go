// Package perfdata parses the output of Nagios plugins: the status line, the long output and the
// performance data, as the Monitoring Plugins Development Guidelines describe them.
//
// It runs nothing, and does not decide the state of a check, which is the plugin's exit code.
package perfdata

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"banyan/internal/text/lazyregexp"
)

// Limits of one output.
const (
	MaxMetrics  = 1000
	maxLabel    = 255 // bytes
	maxProblems = 5
)

// Output is what a plugin printed. Its texts are UTF-8, without control characters but newlines.
type Output struct {
	Summary  string // the first line
	Long     string // the other lines
	Metrics  []Metric
	Problems string // the items that were left out, with their positions
}

// Metric is one item of performance data. A number that is absent or U is NaN.
type Metric struct {
	Label, Unit       string // the unit c marks a counter
	Value, Min, Max   float64
	Warning, Critical Range
}

// Range is a threshold. The zero value is none.
type Range struct {
	Text      string // as printed
	low, high float64
	inside    bool
}

// Alerts reports whether a value violates the threshold.
func (r Range) Alerts(v float64) bool { return r.Text != "" && (v >= r.low && v <= r.high) == r.inside }

type parser struct {
	metrics  []Metric
	indexes  map[string]int // the index in metrics, by label
	problems []string
}

// Parse splits an output in UTF-8. Performance data follow a | on any line, and after a | in the long output
// they also fill the lines that have none. A malformed item spoils no other.
func Parse(output []byte) Output {
	p := parser{indexes: map[string]int{}}
	var texts []string
	continued := false
	for i, line := range strings.Split(string(output), "\n") {
		line = strings.Map(func(r rune) rune { // Map also replaces invalid UTF-8
			if unicode.IsControl(r) {
				return ' '
			}
			return r
		}, line)
		text, _, split := strings.Cut(line, "|")
		if continued && (!split || strings.HasPrefix(strings.TrimSpace(line), "'")) {
			p.parseItems(i+1, line, 0)
			continue
		}
		if split && strings.Contains(line[len(text):], "=") {
			p.parseItems(i+1, line, len(text)+1)
		} else {
			text = line
			if strings.HasSuffix(strings.TrimSpace(line), "|") { // any other | is part of the text
				text = line[:strings.LastIndex(line, "|")]
			}
		}
		texts = append(texts, strings.TrimRight(text, " "))
		continued = continued || i > 0 && text != line
	}
	summary, long, _ := strings.Cut(strings.TrimSpace(strings.Join(texts, "\n")), "\n")
	if n := len(p.problems); n > maxProblems {
		p.problems = append(p.problems[:maxProblems], fmt.Sprintf("and %d more", n-maxProblems))
	}
	return Output{Summary: summary, Long: long, Metrics: p.metrics, Problems: strings.Join(p.problems, "; ")}
}

// itemPattern finds a label, quoted or not, and its fields. Like Icinga, it allows spaces in a
// label without quotes. Some plugins also print spaces around the equals sign, or more text and
// another |.
var itemPattern = lazyregexp.New(`^(?:'((?:[^']|'')*)' *|([^'=|][^=|]*))=( +[-+.\d][^ =]*(?: |$)|[-+.,\d]+ [\pL%°/]+(?:;[^ ]*| *$)|[^ =]*(?:=[^ ,;]*)?)`)

// nextItem finds an item that follows the fields of another without a space.
var nextItem = lazyregexp.New(`[,;]('|[^,;=]*=)`)

// parseItems parses the items of a line, from a byte offset on. number is the line's number.
func (p *parser) parseItems(number int, line string, offset int) {
	for {
		rest := strings.TrimLeft(line[offset:], " ,;|")
		offset = len(line) - len(rest)
		if rest == "" {
			return
		}
		found := itemPattern.FindStringSubmatch(rest)
		if text, _, more := strings.Cut(rest, "|"); found == nil && more {
			offset += len(text)
			continue
		}
		if found == nil {
			p.problems = append(p.problems, fmt.Sprintf("line %d, byte %d: %.40q is not label=value", number, offset+1, rest))
			return
		}
		if next := nextItem.FindStringIndex(found[3]); next != nil {
			offset -= len(found[3]) - next[0]
			found[3] = found[3][:next[0]]
		}
		label := strings.TrimSpace(strings.ReplaceAll(found[1], "''", "'") + found[2])
		if err := p.parseItem(label, strings.TrimSpace(found[3])); err != nil {
			p.problems = append(p.problems, fmt.Sprintf("line %d, byte %d: %.40q: %v", number, offset+1, label, err))
		}
		offset += len(found[0])
	}
}

func (p *parser) parseItem(label, text string) error {
	fields := append(strings.Split(strings.TrimRight(text, ",;"), ";"), "", "", "", "")
	m := Metric{Label: label}
	var err error
	switch m.Value, m.Unit, err = parseQuantity(fields[0]); {
	case label == "" || len(label) > maxLabel:
		return fmt.Errorf("a label has 1 to %d bytes", maxLabel)
	case err != nil:
		return err
	case len(fields) > 5+4:
		return errors.New("it has more than five fields")
	}
	var errs [4]error // an error here affects only its own field
	m.Warning, errs[0] = parseRange(fields[1], m.Unit)
	m.Critical, errs[1] = parseRange(fields[2], m.Unit)
	m.Min, errs[2] = parseBound(fields[3], m.Unit, math.NaN())
	m.Max, errs[3] = parseBound(fields[4], m.Unit, math.NaN())
	switch i, twice := p.indexes[label]; {
	case twice && (p.metrics[i].Value != m.Value || p.metrics[i].Unit != m.Unit):
		p.metrics[i].Value = math.NaN()
		return errors.New("it is printed twice, with different values")
	case twice:
	case len(p.metrics) == MaxMetrics:
		return fmt.Errorf("there are more than %d metrics", MaxMetrics)
	default:
		p.indexes[label] = len(p.metrics)
		p.metrics = append(p.metrics, m)
	}
	if i := slices.IndexFunc(errs[:], func(err error) bool { return err != nil }); i >= 0 {
		return errs[i]
	}
	return nil
}

var quantityPattern = lazyregexp.New(`^([-+]?(?:\d+[.,]?\d*|[.,]\d+)(?:[eE][-+]?\d+)?) ?([\pL%°][\pL%°/²³_]{0,15}[23]?)?$`)

// parseQuantity reads a number with a decimal point or comma, and its unit.
func parseQuantity(text string) (number float64, unit string, err error) {
	if text == "U" {
		return math.NaN(), "", nil
	}
	if found := quantityPattern.FindStringSubmatch(text); found != nil && !strings.HasPrefix(text, "0x") {
		if number, err = strconv.ParseFloat(strings.Replace(found[1], ",", ".", 1), 64); err == nil {
			return number, found[2], nil
		}
	}
	return math.NaN(), "", fmt.Errorf("%.40q is not a number", text)
}

// parseBound reads a number that may repeat the unit of its metric.
func parseBound(text, unit string, absent float64) (float64, error) {
	if text == "" {
		return absent, nil
	}
	number, own, err := parseQuantity(text)
	if own != "" && own != unit {
		return math.NaN(), fmt.Errorf("%.40q has another unit than the value", text)
	}
	return number, err
}

// parseRange reads [@][START:][END], where ~ is negative infinity.
func parseRange(text, unit string) (Range, error) {
	if text == "" || text == "U" {
		return Range{}, nil
	}
	rest, inside := strings.CutPrefix(text, "@")
	start, end, both := strings.Cut(rest, ":")
	if !both {
		start, end = "", rest
	}
	low, _ := parseBound(start, unit, 0)
	high, _ := parseBound(end, unit, math.Inf(1))
	if start == "~" {
		low = math.Inf(-1)
	}
	if rest == "" || !(low <= high) {
		return Range{}, fmt.Errorf("%.40q is not a range", text)
	}
	return Range{Text: text, low: low, high: high, inside: inside}, nil
}

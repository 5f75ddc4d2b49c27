package condition

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"regexp"
	"regexp/syntax"
	"slices"
	"strings"
	"time"

	"banyan/model"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
)

// Limits of a window.
const (
	MaxWindowSpan    = 24 * time.Hour
	MaxWindowSamples = 10_000
)

var windowFunctions = []string{"avg_over", "min_over", "max_over", "sum_over", "count_over", "changes_over", "ago", "time_left", "clock_offset"}

// never is the time_left, in seconds, of a value that does not approach its limit.
const never = 1e12

// Window is a call of a function on the recent samples of a variable.
type Window struct {
	Function string
	Var      string        // empty for the value
	Span     time.Duration // one of Span and Count is set
	Count    int
	Operator string // count_over and changes_over count only the samples for which it holds with Operand
	Operand  any    // a float64 or a string; for time_left, the limit

	key     string
	pattern *regexp.Regexp
}

func (w *Window) ofChanges() bool { return w.Function == "changes_over" }

// seriesName names the samples that the window reads. Changes are a series of their own, so that a
// steady value takes one sample, however long the window is.
func (w *Window) seriesName() string {
	if w.ofChanges() {
		return "changes of " + w.Var
	}
	return w.Var
}

// windowOf reads the arguments of a call.
func windowOf(function string, args []ast.Expr) (w Window, err error) {
	if function == "time_left" {
		if len(args) != 3 || math.IsNaN(floatOf(literalOf(args[2]))) {
			return w, errors.New(`it takes a variable, a window and a number, as in (value, "1h", 100)`)
		}
		w.Operand = floatOf(literalOf(args[2]))
	} else if compares := function == "count_over" || function == "changes_over"; len(args) != 2 && (len(args) != 4 || !compares) {
		return w, errors.New(`it takes a variable and a window, as in (value, "5m") or (vars.load, 3)`)
	}
	w.Function = function
	switch source := args[0]; {
	case nameOf(source) == "value":
	case source.Kind() == ast.SelectKind && nameOf(source.AsSelect().Operand()) == "vars":
		w.Var = source.AsSelect().FieldName()
	default:
		return w, errors.New("its first argument is value or vars.NAME")
	}
	switch size := literalOf(args[1]).(type) {
	case int64:
		if size > 0 && size < MaxWindowSamples {
			w.Count = int(size)
		}
	case string:
		if span, err := model.ParseDuration(size); err == nil && span > 0 && span <= MaxWindowSpan {
			w.Span = span
		}
	}
	if w.Count == 0 && w.Span == 0 {
		return w, fmt.Errorf("its window is a duration of up to 24h in quotes, or fewer than %d samples", MaxWindowSamples)
	}
	if w.ofChanges() && w.Span == 0 {
		return w, errors.New(`its window is a duration, such as "15m"`)
	}
	if len(args) == 4 {
		err = w.setTest(literalOf(args[2]), literalOf(args[3]))
	}
	return w, err
}

func literalOf(e ast.Expr) any {
	if e.Kind() != ast.LiteralKind {
		return nil
	}
	return e.AsLiteral().Value()
}

func (w *Window) setTest(operator, operand any) error {
	w.Operator, _ = operator.(string)
	allowed := []string{"==", "!=", "contains", "matches"}
	text, isText := operand.(string)
	w.Operand = text
	if !isText {
		w.Operand = floatOf(operand)
		allowed = []string{"==", "!=", "<", "<=", ">", ">="}
	}
	if !isText && math.IsNaN(floatOf(operand)) || !slices.Contains(allowed, w.Operator) {
		return fmt.Errorf("it compares with a constant, by one of %q", allowed)
	}
	if w.Operator == "matches" {
		parsed, err := syntax.Parse(text, syntax.Perl)
		if err != nil {
			return err
		}
		if steps, err := syntax.Compile(parsed.Simplify()); err != nil || len(steps.Inst) > maxSteps {
			return errors.New("its pattern is too long")
		}
	}
	return nil
}

// findWindows notes the windows of an expression, and the variables that they read.
func (c *OnValue) findWindows(in *ast.AST) {
	for _, call := range ast.MatchDescendants(ast.NavigateAST(in), ast.FunctionMatcher(windowCall)) {
		w := Window{key: literalOf(call.AsCall().Args()[1]).(string)}
		_ = json.Unmarshal([]byte(w.key), &w) // the macro wrote it
		if w.Operator == "matches" {
			w.pattern = regexp.MustCompile(w.Operand.(string)) // setTest has parsed it
		}
		c.Windows = append(c.Windows, w)
		if w.Var != "" && !slices.Contains(c.Vars, w.Var) {
			c.Vars = append(c.Vars, w.Var)
		}
	}
}

// Recent holds, in memory, the samples that a set of windows needs. Except for changes_over, a
// window has no result until it has been observed for its whole length. The zero value is ready for
// use. It is not safe for concurrent use.
type Recent struct {
	windows []Window
	series  map[string]*series
	latest  model.Time // windows end here, so a result changes only with a sample
}

// series holds the recent samples of one variable, oldest first.
type series struct {
	samples []sample
	since   model.Time // no sample is missing after this time

	// A restart leaves a gap in a series. Windows that are no longer than the gap start again after it.
	restored bool
	resumed  model.Time
	gap      time.Duration
}

type sample struct {
	at    model.Time
	value model.Value
}

// Record adds the values of an input as the samples of a time, and makes the input use r. Recording
// a time again replaces its samples.
func (r *Recent) Record(windows []Window, at model.Time, in *Input) {
	if len(windows) == 0 {
		return
	}
	if r.series == nil || at < r.latest { // the clock was set back
		r.series = map[string]*series{}
	}
	r.windows = windows
	r.latest = at
	in.Recent = r
	for _, w := range windows {
		v := in.Value
		if w.Var != "" {
			v = in.Vars[w.Var]
		}
		name := w.seriesName()
		s := r.series[name]
		switch {
		case v.IsNone():
		case s == nil:
			r.series[name] = &series{samples: []sample{{at, v}}, since: at}
		case s.samples[len(s.samples)-1].at == at:
			s.samples[len(s.samples)-1].value = v
		case w.ofChanges() && s.samples[len(s.samples)-1].value.Equal(v):
		default:
			if s.restored {
				s.restored = false
				s.resumed = at
				s.gap = time.Duration(at - s.samples[len(s.samples)-1].at)
			}
			s.samples = append(s.samples, sample{at, v})
			r.trim(name, s)
		}
	}
}

// trim drops the samples that no window needs. It keeps one from before each window, for ago.
func (r *Recent) trim(name string, s *series) {
	count, span := 0, time.Duration(0)
	for _, w := range r.windows {
		if w.seriesName() == name {
			count, span = max(count, w.Count), max(span, w.Span)
		}
	}
	for len(s.samples) > MaxWindowSamples || len(s.samples) > count+1 && time.Duration(r.latest-s.samples[1].at) >= span {
		s.samples[0] = sample{}
		s.samples = s.samples[1:]
	}
	s.since = s.samples[0].at
}

// evaluate returns the result of the window with this key, or an ErrUndefined value.
func (r *Recent) evaluate(key string) ref.Val {
	if r == nil {
		return undefined("no samples are stored here")
	}
	w := &r.windows[slices.IndexFunc(r.windows, func(w Window) bool { return w.key == key })]
	s := r.series[w.seriesName()]
	if w.ofChanges() {
		return types.Double(w.changes(s, r.latest))
	}
	if s == nil || s.samples[len(s.samples)-1].at != r.latest {
		return undefined("%s has no good value", w.Var)
	}
	first := len(s.samples) - w.Count
	if w.Span > 0 {
		if time.Duration(r.latest-s.since) < w.Span || w.Span <= s.gap && time.Duration(r.latest-s.resumed) < w.Span {
			return undefined("it needs the samples of %s", w.Span)
		}
		first = slices.IndexFunc(s.samples, func(x sample) bool { return time.Duration(r.latest-x.at) < w.Span })
	}
	switch {
	case first < 0 || first == 0 && w.Function == "ago":
		return undefined("it needs more samples")
	case w.Function == "ago":
		return types.DefaultTypeAdapter.NativeToValue(native(s.samples[first-1].value))
	case w.Function == "count_over":
		count := 0
		for _, x := range s.samples[first:] {
			if w.counts(x.value) {
				count++
			}
		}
		return types.Double(count)
	}
	return w.aggregate(s.samples[first:])
}

// changes counts the changes of a series in the window that ends at a time. With a comparison, it
// counts how often that became true.
func (w *Window) changes(s *series, end model.Time) (count int) {
	for i := 1; s != nil && i < len(s.samples); i++ {
		before, x := s.samples[i-1].value, s.samples[i]
		changed := !x.value.Equal(before)
		if w.Operator != "" {
			changed = w.counts(x.value) && !w.counts(before)
		}
		if changed && time.Duration(end-x.at) < w.Span {
			count++
		}
	}
	return count
}

// aggregate computes the window's numeric function over the samples.
func (w *Window) aggregate(samples []sample) ref.Val {
	sum := 0.0
	low := math.Inf(1)
	high := math.Inf(-1)
	for _, x := range samples {
		n := NumberOf(x.value)
		if w.Function == "clock_offset" {
			if x.value.Type() == model.TypeTime {
				n = time.Duration(x.value.Time()).Seconds()
			}
			n -= time.Duration(x.at).Seconds()
		}
		sum = sum + n
		low = min(low, n)
		high = max(high, n)
	}
	switch {
	case math.IsNaN(sum):
		return types.NewErr("%s needs numbers", w.Function)
	case w.Function == "time_left":
		return types.Double(timeLeft(samples, floatOf(w.Operand)))
	case w.Function == "sum_over":
		return types.Double(sum)
	case w.Function == "min_over":
		return types.Double(low)
	case w.Function == "max_over":
		return types.Double(high)
	}
	return types.Double(min(max(sum/float64(len(samples)), low), high)) // the mean of equal values is exact
}

// timeLeft returns the seconds after the latest sample at which the least-squares line reaches a limit.
func timeLeft(samples []sample, limit float64) float64 {
	latest := samples[len(samples)-1]
	var t, v, tt, tv float64 // sums relative to the latest sample, so that equal values have no slope
	for _, x := range samples {
		dt := time.Duration(x.at - latest.at).Seconds()
		dv := NumberOf(x.value) - NumberOf(latest.value)
		t = t + dt
		v = v + dv
		tt = tt + dt*dt
		tv = tv + dt*dv
	}
	n, slope := float64(len(samples)), 0.0
	if n > 1 {
		slope = (n*tv - t*v) / (n*tt - t*t)
	}
	distance := limit - NumberOf(latest.value) - (v-slope*t)/n
	if distance == 0 {
		return 0
	} else if left := distance / slope; left >= 0 {
		return min(left, never)
	}
	return never
}

// counts reports whether count_over counts a sample with this value.
func (w *Window) counts(v model.Value) bool {
	if text, isText := w.Operand.(string); isText {
		have := truncate(v.String())
		if v.Type() == model.TypeString {
			have = truncate(v.Text())
		}
		switch w.Operator {
		case "contains":
			return strings.Contains(have, text)
		case "matches":
			return w.pattern.MatchString(have)
		}
		return have == text == (w.Operator == "==")
	}
	n, operand := NumberOf(v), floatOf(w.Operand)
	switch w.Operator {
	case "":
		return true
	case "!=":
		return n != operand
	}
	switch {
	case n < operand:
		return w.Operator[0] == '<'
	case n > operand:
		return w.Operator[0] == '>'
	}
	return n == operand && len(w.Operator) == 2 // ==, <= or >=
}

package profiles

import (
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Limits of the key "preprocess".
const (
	MaxSteps     = 32
	maxStepBytes = 64 << 10 // of the text after a step
)

// Steps transform the text of a reading before it is converted. Drivers use them for the key
// "preprocess".
type Steps []func(text string) (result string, ok bool)

type stepKeys struct {
	Regex     string `profile:"regex"`
	Reject    string `profile:"reject"`
	Output    string `profile:"output"`
	Replace   string `profile:"replace"`
	With      string `profile:"with"`
	TrimLeft  string `profile:"trim_left"`
	TrimRight string `profile:"trim_right"`
	From      string `profile:"from"`
	Otherwise string `profile:"otherwise"`

	Map map[string]string `profile:"map"`
	DBm float64           `profile:"dbm"` // the milliwatts in one unit of the reading
}

// ReadSteps parses the key "preprocess" of a point, and reports errors.
func ReadSteps(p *Point, list []Source) (steps Steps) {
	if len(list) > MaxSteps || len(list) > 0 && p.Writable {
		p.Source.Fault("preprocess", "remove steps", "a point has at most %d steps, and none if it is writable", MaxSteps)
		return nil
	}
	for i := range list {
		if k := (stepKeys{Output: `\0`}); list[i].Decode(&k) {
			step := k.step(&list[i])
			substitutes := list[i].Has("otherwise")
			steps = append(steps, func(text string) (string, bool) {
				if result, ok := step(text); ok {
					return result, true
				}
				return k.Otherwise, substitutes
			})
		}
	}
	return steps
}

var group = regexp.MustCompile(`\\\d`)

// step compiles one preprocessing step. It must have exactly one operation.
func (k *stepKeys) step(s *Source) func(string) (string, bool) {
	given := slices.DeleteFunc([]string{k.Regex, k.Reject, k.Replace, k.TrimLeft + k.TrimRight, k.From}, func(text string) bool { return text == "" })
	if s.Has("dbm") {
		given = append(given, "dbm")
	}
	operations := len(given) + min(len(k.Map), 1)
	strayOutput := s.Has("output") && k.Regex == ""
	strayWith := s.Has("with") && k.Replace == ""
	switch {
	case operations != 1 || strayOutput || strayWith:
		s.Fault("", "give regex and output, reject, replace and with, trim_left and trim_right, map, from, or dbm", "a step does one thing")
	case k.Regex != "":
		pattern, err := regexp.Compile(k.Regex)
		if err != nil {
			s.Fault("regex", `write a regular expression, like (\d+) rpm`, "%v", err)
		}
		return func(text string) (string, bool) {
			found := pattern.FindStringSubmatch(text)
			if found == nil || strings.Count(k.Output, `\`)*len(found[0]) > maxStepBytes {
				return "", false
			}
			return group.ReplaceAllStringFunc(k.Output, func(name string) string {
				if n := int(name[1] - '0'); n < len(found) {
					return found[n]
				}
				return ""
			}), true
		}
	case k.Reject != "":
		pattern, err := regexp.Compile(k.Reject)
		if err != nil {
			s.Fault("reject", "write a regular expression", "%v", err)
		}
		return func(text string) (string, bool) { return text, !pattern.MatchString(text) }
	case k.Replace != "":
		return func(text string) (string, bool) {
			if len(text)+strings.Count(text, k.Replace)*len(k.With) > maxStepBytes {
				return "", false
			}
			return strings.ReplaceAll(text, k.Replace, k.With), true
		}
	case len(k.Map) > 0:
		passes := !s.Has("otherwise")
		return func(text string) (string, bool) {
			if result, listed := k.Map[text]; listed {
				return result, true
			}
			return text, passes
		}
	case k.DBm > 0:
		return toDBm(k.DBm)
	case s.Has("dbm"):
		s.Fault("dbm", "write the milliwatts in one unit of the reading, like 0.001", "dbm is %g", k.DBm)
	case k.From == "":
		return func(text string) (string, bool) {
			return strings.TrimRight(strings.TrimLeft(text, k.TrimLeft), k.TrimRight), true
		}
	case k.From == "hex":
		return fromBase(16)
	case k.From == "octal":
		return fromBase(8)
	case k.From == "boolean":
		return fromBoolean
	default:
		s.Fault("from", "write hex, octal or boolean", "from is %.40q", k.From)
	}
	return nil
}

func fromBase(base int) func(string) (string, bool) {
	return func(text string) (string, bool) {
		text = strings.TrimSpace(text)
		if base == 16 {
			text = strings.TrimPrefix(strings.ReplaceAll(text, " ", ""), "0x")
		}
		n, err := strconv.ParseUint(text, base, 64)
		return strconv.FormatUint(n, 10), err == nil
	}
}

// noLight is the lowest power that a transceiver reports, in milliwatts (SFF-8472). It is -40 dBm.
const noLight = 0.0001

// toDBm returns a step that converts a power reading to dBm. milliwatts is the reading's unit.
func toDBm(milliwatts float64) func(string) (string, bool) {
	return func(text string) (string, bool) {
		n, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
		level := 10 * math.Log10(max(n*milliwatts, noLight))
		return strconv.FormatFloat(level, 'f', 2, 64), err == nil && n >= 0 && !math.IsInf(level, 0)
	}
}

var (
	trueWords  = strings.Fields("true t yes y on up running enabled available ok master")
	falseWords = strings.Fields("false f no n off down unused disabled unavailable err slave")
)

func fromBoolean(text string) (string, bool) {
	text = strings.ToLower(strings.TrimSpace(text))
	n, err := strconv.ParseFloat(text, 64)
	number := err == nil && n-n == 0 // neither NaN nor infinite
	if number && n != 0 || slices.Contains(trueWords, text) {
		return "1", true
	}
	return "0", number || slices.Contains(falseWords, text)
}

// Apply runs the steps. ok is false if the text does not fit one of them.
func (s Steps) Apply(text string) (result string, ok bool) {
	for _, step := range s {
		if text, ok = step(text); !ok {
			return "", false
		}
	}
	return text, true
}

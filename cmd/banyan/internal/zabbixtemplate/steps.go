package zabbixtemplate

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"banyan/devices/profiles"
)

// stepTypes lists the preprocessing step types in the order of their numbers in old exports.
const stepTypes = `- MULTIPLIER RTRIM LTRIM TRIM REGEX BOOL_TO_DECIMAL OCTAL_TO_DECIMAL HEX_TO_DECIMAL SIMPLE_CHANGE CHANGE_PER_SECOND XMLPATH
	JSONPATH IN_RANGE MATCHES_REGEX NOT_MATCHES_REGEX CHECK_JSON_ERROR CHECK_XML_ERROR CHECK_REGEX_ERROR DISCARD_UNCHANGED
	DISCARD_UNCHANGED_HEARTBEAT JAVASCRIPT`

// step is a preprocessing step.
type step struct {
	kind       string
	parameters []string
	substitute bool // if the step fails, its result is the field otherwise
	otherwise  string
}

func (s step) parameter(i int) string {
	if i < len(s.parameters) {
		return s.parameters[i]
	}
	return ""
}

// passive reports whether the step leaves good values as they are.
func (s step) passive() bool {
	return strings.HasPrefix(s.kind, "DISCARD_UNCHANGED") || s.kind == "CHECK_NOT_SUPPORTED"
}

// stepsOf returns the preprocessing steps of an item. Exports before Zabbix 3.4 have separate fields
// for some of them, which become steps too.
func stepsOf(n *node) (steps []step) {
	for _, kind := range []string{
		n.enum("data_type", "0", "- OCTAL_TO_DECIMAL HEX_TO_DECIMAL BOOL_TO_DECIMAL"), n.enum("delta", "0", "- CHANGE_PER_SECOND SIMPLE_CHANGE"),
	} {
		if kind != "0" {
			steps = append(steps, step{kind: kind})
		}
	}
	if factor := n.get("formula"); n.get("multiplier") == "1" {
		steps = append(steps, step{kind: "MULTIPLIER", parameters: []string{factor}})
	}
	for _, sn := range n.list("preprocessing") {
		s := step{kind: sn.enum("type", "", stepTypes), substitute: sn.enum("error_handler", "", "- - CUSTOM_VALUE") == "CUSTOM_VALUE"}
		s.otherwise = sn.raw("error_handler_params")
		for _, p := range sn.list("parameters") {
			s.parameters = append(s.parameters, p.text)
		}
		if text := sn.raw("params"); text != "" && s.kind == "JAVASCRIPT" {
			s.parameters = []string{text}
		} else if text != "" {
			s.parameters = strings.Split(text, "\n")
		}
		steps = append(steps, s)
		sn.reported = true
	}
	return steps
}

// conversion is the profile's equivalent of an item's preprocessing: text steps, followed by a
// linear function and a valid range.
type conversion struct {
	steps                   []string
	scale, offset           float64
	low, high               float64
	numeric, rate, discards bool
	remarks                 []string
	heartbeat               time.Duration
	times                   string  // a discovery macro that is a multiplier
	substitute              *string // the value used if the device lacks the item, before the linear function
}

// unbounded reports whether no step has limited the range of values.
func (c *conversion) unbounded() bool { return math.IsInf(c.low, 0) && math.IsInf(c.high, 0) }

// conversionOf combines the steps of an item. snmpColumn tells whether it is a column of an SNMP table.
func (t *template) conversionOf(steps []step, snmpColumn bool) (*conversion, error) {
	c := &conversion{scale: 1, low: math.Inf(-1), high: math.Inf(1)}
	for _, s := range steps {
		factor := strings.TrimSpace(s.parameter(0))
		multipliesByColumn := snmpColumn && s.kind == "MULTIPLIER" && isDiscoveryMacro(factor)
		if multipliesByColumn && c.times == "" && c.unbounded() {
			c.times, c.numeric = factor, true
			continue
		}
		s.parameters = slices.Clone(s.parameters)
		var err error
		for i := 0; i < len(s.parameters) && err == nil && !s.passive(); i++ {
			s.parameters[i], err = t.expandConstant(s.parameters[i])
		}
		if err == nil && s.substitute && !s.passive() {
			s.otherwise, err = t.expandConstant(s.otherwise)
		}
		if s.kind == "DISCARD_UNCHANGED_HEARTBEAT" {
			text, _ := t.expand(s.parameter(0))
			if d, ok := durationOf(text); ok {
				c.heartbeat = d
			}
		}
		textSteps := len(c.steps)
		if err == nil {
			err = c.add(s)
		}
		if err != nil {
			return nil, fmt.Errorf("its preprocessing step %.40s: %w", s.kind, err)
		}
		if len(c.steps) > textSteps {
			c.substitute = nil // the substitute would have to go through this text step
		} else if s.substitute {
			if text, err := t.expandConstant(s.otherwise); err == nil && s.kind == "CHECK_NOT_SUPPORTED" && !c.numeric {
				c.substitute = &text
			}
			c.remarks = append(c.remarks, "if a preprocessing step fails, the variable is not good, where Zabbix substitutes a value")
		}
	}
	degenerate := c.scale == 0 || math.IsNaN(c.scale*c.offset) || math.IsInf(c.scale+c.offset, 0)
	emptyRange := !(c.low <= c.high) || math.IsInf(c.low, 1) || math.IsInf(c.high, -1)
	if degenerate || emptyRange {
		return nil, errors.New("its preprocessing leaves no value")
	}
	return c, nil
}

// substituteFor returns the value that triggers see if the device lacks the point, or nil.
func (c *conversion) substituteFor(p *point) *value {
	if c.substitute == nil || c.rate || c.times != "" {
		return nil
	}
	v := literal(*c.substitute)
	if !p.text {
		n, numeric := numberOf(v.text)
		n = n*c.scale + c.offset
		inRange := n >= c.low && n <= c.high
		if !numeric || !inRange || math.IsInf(n, 0) {
			return nil
		}
		v = constant(n)
	}
	return &v
}

// add merges one preprocessing step into the conversion.
func (c *conversion) add(s step) error {
	switch s.kind {
	case "DISCARD_UNCHANGED", "DISCARD_UNCHANGED_HEARTBEAT":
		c.discards = true
	case "CHECK_NOT_SUPPORTED":
	case "MULTIPLIER":
		factor, err := strconv.ParseFloat(strings.TrimSpace(s.parameter(0)), 64)
		if err != nil {
			return fmt.Errorf("%.40q is not a number", s.parameter(0))
		}
		c.linear(factor, 0)
	case "CHANGE_PER_SECOND":
		if c.rate || c.scale < 0 || !c.unbounded() {
			return errors.New("it does not follow a plain counter")
		}
		c.rate, c.numeric, c.offset = true, true, 0
	case "IN_RANGE":
		return c.limit(s)
	case "JAVASCRIPT":
		line, ok := linearScript(s.parameter(0))
		if keys := mapScript(s.parameter(0)); keys != nil && !c.numeric && len(c.steps) < profiles.MaxSteps {
			c.steps = append(c.steps, keys.String())
		} else if rounding.MatchString(s.compact()) {
			c.numeric = true
			c.remarks = append(c.remarks, "it and its checks keep the decimals that its script rounds")
		} else if !ok {
			return errors.New("Banyan runs no scripts") //nolint:staticcheck // a name
		} else if !line.text {
			c.linear(line.factor, line.offset)
		}
	default:
		keys, err := textStep(s)
		switch {
		case err != nil:
			return err
		case c.numeric || len(c.steps) == profiles.MaxSteps:
			return errors.New("it follows arithmetic, or too many other steps")
		case s.substitute:
			keys.value("otherwise", quote(s.otherwise))
		}
		c.steps = append(c.steps, keys.String())
	}
	return nil
}

// linear applies factor*value + offset after the steps so far, also to the valid range.
func (c *conversion) linear(factor, offset float64) {
	c.numeric = true
	c.scale = c.scale * factor
	c.offset = c.offset*factor + offset
	c.low, c.high = c.low*factor+offset, c.high*factor+offset
	if factor < 0 {
		c.low, c.high = c.high, c.low
	}
}

// limit narrows the valid range to that of an IN_RANGE step.
func (c *conversion) limit(s step) error {
	bounds := []float64{c.low, c.high}
	for i := range bounds {
		if text := strings.TrimSpace(s.parameter(i)); text != "" {
			var err error
			if bounds[i], err = strconv.ParseFloat(text, 64); err != nil {
				return fmt.Errorf("%.40q is not a number", text)
			}
		}
	}
	c.numeric = true
	c.low = max(c.low, bounds[0])
	c.high = min(c.high, bounds[1])
	return nil
}

var (
	escapes = strings.NewReplacer(`\\`, `\`, `\n`, "\n", `\r`, "\r", `\t`, "\t", `\s`, " ")
	sources = map[string]string{"BOOL_TO_DECIMAL": "boolean", "OCTAL_TO_DECIMAL": "octal", "HEX_TO_DECIMAL": "hex"}
)

// textStep translates a step that works on text into the keys of a profile's preprocess step.
func textStep(s step) (keys fields, err error) {
	first := s.parameter(0)
	switch s.kind {
	case "BOOL_TO_DECIMAL", "OCTAL_TO_DECIMAL", "HEX_TO_DECIMAL":
		keys.text("from", sources[s.kind])
		return keys, nil
	case "TRIM", "LTRIM", "RTRIM":
		if s.kind != "RTRIM" {
			keys.text("trim_left", escapes.Replace(first))
		}
		if s.kind != "LTRIM" {
			keys.text("trim_right", escapes.Replace(first))
		}
	case "STR_REPLACE":
		keys.text("replace", escapes.Replace(first))
		keys.text("with", escapes.Replace(s.parameter(1)))
	case "REGEX":
		keys.text("regex", first)
		keys.value("output", quote(s.parameter(1)))
		_, err = compile(first)
	case "MATCHES_REGEX":
		whole := "(?s:.*)(?:" + first + ")(?s:.*)"
		keys.text("regex", whole)
		if _, err = compile(first); err == nil {
			_, err = compile(whole)
		}
	case "NOT_MATCHES_REGEX":
		keys.text("reject", first)
		_, err = compile(first)
	default:
		return nil, errors.New("a profile has no such step")
	}
	if first == "" {
		return nil, errors.New("it has no parameter")
	}
	return keys, err
}

func (c *conversion) addKeys(keys *fields) {
	if c.rate {
		keys.value("rate", true)
	}
	if c.scale != 1 {
		keys.value("scale", numberText(c.scale))
	}
	if c.offset != 0 {
		keys.value("offset", numberText(c.offset))
	}
	if !math.IsInf(c.low, 0) {
		keys.value("min", numberText(c.low))
	}
	if !math.IsInf(c.high, 0) {
		keys.value("max", numberText(c.high))
	}
}

// numberText writes a number without the noise of multiplying decimal fractions.
func numberText(n float64) string {
	if n == math.Trunc(n) && math.Abs(n) < 1e18 {
		return strconv.FormatInt(int64(n), 10)
	}
	return strconv.FormatFloat(n, 'g', 15, 64)
}

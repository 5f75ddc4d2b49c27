package dashboards

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"banyan/model"
)

const (
	maxBytes   = 128 << 10
	maxWidgets = 60
	// maxSources bounds the variables, pins and controls of a dashboard, because the console
	// subscribes to all of them in one stream.
	maxSources = 200
	maxCharted = 12
	columns    = 12
	maxHeight  = 16
)

// fields lists what each type of widget takes besides type, title, width and height.
var fields = map[string]string{
	"value":   "variables query unit warning critical low",
	"gauge":   "variables query unit warning critical low min max",
	"chart":   "variables query unit warning critical low min max compare",
	"table":   "variables query unit warning critical low",
	"alerts":  "path severity",
	"status":  "path",
	"map":     "path",
	"plan":    "path pins",
	"text":    "text",
	"command": "target",
}

type widget struct {
	Type      string   `json:"type"`
	Title     string   `json:"title"`
	Width     *int     `json:"width"`
	Height    *int     `json:"height"`
	Variables []string `json:"variables"`
	Query     string   `json:"query"`
	Unit      string   `json:"unit"`
	Warning   *float64 `json:"warning"`
	Critical  *float64 `json:"critical"`
	Low       bool     `json:"low"`
	Min       *float64 `json:"min"`
	Max       *float64 `json:"max"`
	Compare   string   `json:"compare"`
	Path      string   `json:"path"`
	Severity  string   `json:"severity"`
	Pins      []pin    `json:"pins"`
	Text      string   `json:"text"`
	Target    string   `json:"target"`
}

// parseWidgets reads and validates the setting. An error names the widget by its number.
func parseWidgets(text string, variables []string, checkQuery func(string) (string, error)) ([]widget, error) {
	if len(text) > maxBytes {
		return nil, fmt.Errorf("the widgets take %d bytes, at most %d are allowed", len(text), maxBytes)
	}
	var list []json.RawMessage
	err := json.Unmarshal([]byte(text), &list)
	if syntax := (*json.SyntaxError)(nil); errors.As(err, &syntax) {
		return nil, fmt.Errorf("line %d is not valid JSON: %w", 1+strings.Count(text[:min(int(syntax.Offset), len(text))], "\n"), err)
	} else if err != nil || list == nil {
		return nil, errors.New(`write the widgets as a JSON list, like [{"type": "alerts"}]`)
	}
	if len(list) > maxWidgets {
		return nil, fmt.Errorf("there are %d widgets, at most %d are allowed", len(list), maxWidgets)
	}

	widgets, sources := make([]widget, len(list)), 0
	for i, raw := range list {
		w := &widgets[i]
		if err = w.decode(raw); err == nil {
			err = w.fillVariables(variables)
		}
		if err == nil {
			err = errors.Join(w.checkNumbers(), w.checkCompare(), w.checkSource(checkQuery), w.checkReferences())
		}
		if err != nil {
			return nil, fmt.Errorf("widget %d: %s", i+1, strings.ReplaceAll(err.Error(), "\n", "; "))
		}
		sources += len(w.Variables) + len(w.Pins)
		for _, p := range w.Pins {
			sources += len(p.Controls)
		}
	}
	if sources > maxSources {
		return nil, fmt.Errorf("the widgets name %d variables, at most %d are allowed: a query can select more", sources, maxSources)
	}
	return widgets, nil
}

// decode checks the keys itself, because encoding/json ignores their case and the console does not.
func (w *widget) decode(raw json.RawMessage) error {
	var given map[string]any
	if json.Unmarshal(raw, &given) != nil {
		return errors.New(`write it as an object, like {"type": "alerts"}`)
	}
	name, _ := given["type"].(string)
	if fields[name] == "" {
		return fmt.Errorf("the type %.40q is none of %s", name, strings.Join(slices.Sorted(maps.Keys(fields)), ", "))
	}

	if err := checkKeys(given, "type title width height "+fields[name], "the type "+name); err != nil {
		return err
	}
	pins, _ := given["pins"].([]any)
	for _, p := range pins {
		object, _ := p.(map[string]any)
		if err := checkPinKeys(object); err != nil {
			return err
		}
	}
	err := json.Unmarshal(raw, w)
	if wrong := (*json.UnmarshalTypeError)(nil); errors.As(err, &wrong) {
		return fmt.Errorf("%s cannot be a JSON %.40s", wrong.Field, wrong.Value)
	}
	return err
}

func checkKeys(given map[string]any, allowed, what string) error {
	known := strings.Fields(allowed)
	for _, key := range slices.Sorted(maps.Keys(given)) {
		if !slices.Contains(known, key) {
			return fmt.Errorf("%s has no field %.40q, only %s", what, key, strings.Join(known, ", "))
		}
		if given[key] == nil {
			return fmt.Errorf("%s is null: leave it out", key)
		}
	}
	return nil
}

func (w *widget) checkNumbers() error {
	minimum, maximum := w.Min, w.Max
	if w.Type == "gauge" && minimum == nil {
		minimum = new(float64)
	}
	both := w.Warning != nil && w.Critical != nil
	switch {
	case w.Width != nil && (*w.Width < 1 || *w.Width > columns):
		return fmt.Errorf("width must be 1 to %d columns", columns)
	case w.Height != nil && (*w.Height < 1 || *w.Height > maxHeight):
		return fmt.Errorf("height must be 1 to %d rows", maxHeight)
	case w.Type == "gauge" && maximum == nil:
		return errors.New("a gauge needs max")
	case minimum != nil && maximum != nil && *minimum >= *maximum:
		return errors.New("max must be greater than min")
	case both && !w.Low && *w.Warning > *w.Critical:
		return errors.New("warning is above critical: swap them, or set low if low values are bad")
	case both && w.Low && *w.Warning < *w.Critical:
		return errors.New("warning must not be below critical where low values are bad")
	}
	return nil
}

func (w *widget) checkCompare() error {
	if w.Compare == "" {
		return nil
	}
	earlier, err := model.ParseDuration(w.Compare)
	if err != nil || earlier < minRange || earlier > maxRange {
		return fmt.Errorf("compare %.40q is not a duration between 1m and 366d, like 7d", w.Compare)
	}
	return nil
}

// checkSource validates the variables or the query of a widget that shows values.
func (w *widget) checkSource(checkQuery func(string) (string, error)) error {
	limit, shows := map[string]int{"value": 1, "gauge": 1, "chart": maxCharted, "table": maxSources}[w.Type]
	switch {
	case !shows:
		return nil
	case (len(w.Variables) == 0) == (w.Query == ""):
		return errors.New("give either variables or a query")
	case len(w.Variables) > limit:
		return fmt.Errorf("it has %d variables, a %s shows at most %d", len(w.Variables), w.Type, limit)
	case w.Query == "" && w.Unit != "":
		return errors.New("unit is for queries: variables have their own")
	case w.Query != "":
		result, err := checkQuery(w.Query)
		if err != nil {
			return fmt.Errorf("query: %w", err)
		}
		if result != "vector" && result != "scalar" {
			return fmt.Errorf("the query returns a %s, not numbers: apply a function such as avg_over_time", result)
		}
	}
	for _, text := range w.Variables {
		if err := checkAddress("variable", text); err != nil {
			return err
		}
	}
	return nil
}

// checkReferences validates the target, the path, the severity and the pins of a widget.
func (w *widget) checkReferences() error {
	if w.Type == "command" {
		return checkAddress("target", w.Target)
	}
	if w.Type == "plan" && w.Path == "" {
		return errors.New("a plan needs the path of a site-plan")
	}
	if path, err := model.ParsePath(w.Path); w.Path != "" && (err != nil || path.String() != w.Path) {
		return fmt.Errorf("path %.80q is not a path like /devices/hall-2", w.Path)
	}
	if w.Severity != "" && !slices.Contains([]string{"debug", "info", "notice", "warning", "error", "critical"}, w.Severity) {
		return fmt.Errorf("severity %.40q is none of debug, info, notice, warning, error, critical", w.Severity)
	}
	for _, p := range w.Pins {
		if err := p.check(); err != nil {
			return err
		}
	}
	return nil
}

func checkAddress(field, text string) error {
	if address, err := model.ParseAddress(text); err != nil || address.Name == "" || address.String() != text {
		return fmt.Errorf("%s %.80q is not PATH:NAME, like /devices/pump:flow", field, text)
	}
	return nil
}

package dashboards

import (
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"banyan/model"
	"banyan/server/internal/core/tags"
)

const (
	maxVariables      = 8
	maxVariablesBytes = 16 << 10
)

// variable is a dashboard variable: it stands for one context, which the viewer picks among those
// that match.
type variable struct {
	Name     string `json:"name"`
	Label    string `json:"label"`
	Pattern  string `json:"pattern"`
	Contains string `json:"contains"`
	Tags     string `json:"tags"`
	Kind     string `json:"kind"`
	// Repeat shows the widgets that use it once for each context.
	Repeat bool `json:"repeat"`
}

var (
	variableName = regexp.MustCompile(`^[a-z][a-z0-9_]{0,31}$`)
	kindName     = regexp.MustCompile(`^[\w.-]{0,128}$`)
	placeholder  = regexp.MustCompile(`\$\{([^}]*)\}`)
	// matcherValue matches the strings of label matchers, the only part of a query that may have
	// placeholders.
	matcherValue = regexp.MustCompile(`[=~]\s*("[^"]*"|'[^']*'|` + "`[^`]*`)")
)

// parseVariables validates the setting and returns the names that it declares.
func parseVariables(text string) (names []string, err error) {
	var list []json.RawMessage
	if len(text) > maxVariablesBytes || json.Unmarshal([]byte(text), &list) != nil || list == nil {
		return nil, errors.New(`write the variables as a JSON list of at most 16 KiB, like [{"name": "pump", "pattern": "/devices/*"}]`)
	}
	if len(list) > maxVariables {
		return nil, fmt.Errorf("there are %d variables, at most %d are allowed", len(list), maxVariables)
	}
	repeated := ""
	for i, raw := range list {
		var v variable
		if err = v.decode(raw); err == nil && slices.Contains(names, v.Name) {
			err = fmt.Errorf("the name %s is taken", v.Name)
		}
		if err == nil && v.Repeat && repeated != "" {
			err = fmt.Errorf("only one picker can repeat, and %s does", repeated)
		}
		if err != nil {
			return nil, fmt.Errorf("variable %d: %w", i+1, err)
		}
		if v.Repeat {
			repeated = v.Name
		}
		names = append(names, v.Name)
	}
	return names, nil
}

func (v *variable) decode(raw json.RawMessage) error {
	var given map[string]any
	if json.Unmarshal(raw, &given) != nil || json.Unmarshal(raw, v) != nil {
		return errors.New("write it as an object of texts, with true or false for repeat")
	}
	if err := checkKeys(given, "name label pattern contains tags kind repeat", "a variable"); err != nil {
		return err
	}
	if !variableName.MatchString(v.Name) {
		return fmt.Errorf("the name %.40q must be a small letter and up to 31 of a-z 0-9 _", v.Name)
	}
	if !kindName.MatchString(v.Kind) {
		return fmt.Errorf("the kind %.40q is not the name of a kind, like snmp", v.Kind)
	}
	if _, err := model.ParsePattern(v.Pattern); err != nil {
		return err
	}
	_, err := tags.ParseSelector(v.Tags)
	return err
}

// fillVariables replaces the placeholders in a widget's paths with example values, so that the paths
// can be validated. ${name} stands for a whole path, and ${name.name} for its last segment. A query
// is only checked, not changed: a placeholder outside a string is a syntax error there.
func (w *widget) fillVariables(names []string) (err error) {
	fill := func(text *string) {
		first := strings.Index(*text, "${")
		*text = placeholder.ReplaceAllStringFunc(*text, func(found string) string {
			name, short := strings.CutSuffix(found[2:len(found)-1], ".name")
			if !slices.Contains(names, name) {
				err = fmt.Errorf("%.40s is not one of the dashboard's variables", found)
			}
			wholePath := !short && first == 0
			first = -1
			if wholePath {
				return "/" + name
			} else if short {
				return name
			}
			return found // a placeholder for a whole path is valid only at the start
		})
	}

	fill(&w.Path)
	fill(&w.Target)
	for i := range w.Variables {
		fill(&w.Variables[i])
	}
	for i := range w.Pins {
		fill(&w.Pins[i].Variable)
		for j := range w.Pins[i].Controls {
			fill(&w.Pins[i].Controls[j].Target)
		}
	}
	if len(names) > 0 { // on a dashboard without variables, ${ is plain text
		for _, value := range matcherValue.FindAllString(w.Query, -1) {
			fill(&value)
		}
	}
	return err
}

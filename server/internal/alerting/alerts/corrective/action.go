// Package corrective parses the corrective actions of alert definitions. It does not run them.
package corrective

import (
	"encoding/csv"
	"fmt"
	"slices"
	"strings"

	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/core/controller"
)

// subjectPlaceholder at the start of an action's path stands for the alert's subject.
const subjectPlaceholder = "{path}"

// Action is a parsed corrective action. Nothing from a device is ever substituted into it.
type Action struct {
	Text     string
	Op       controller.Op
	Relative bool // to the subject
	Address  model.Address
	operands []string // the value of a set, or NAME=VALUE for a call
}

// Parse reads an action as users write it.
func Parse(text string) (*Action, error) {
	const hint = `write it like set {path}:setpoint 20 or call /devices/fan:start speed=3; put "double quotes" around a whole word with spaces`
	reader := csv.NewReader(strings.NewReader(strings.TrimSpace(text)))
	reader.Comma = ' '
	reader.TrimLeadingSpace = true
	lines, err := reader.ReadAll()
	if err != nil {
		return nil, invalid.Input(hint, "%s", err.Error())
	}
	if len(lines) != 1 || len(lines[0]) < 2 {
		return nil, invalid.Input(hint, "an action is one line with a verb and an address")
	}

	words := lines[0]
	a := &Action{Text: strings.TrimSpace(text), Op: controller.OpCall, operands: words[2:]}
	address, relative := strings.CutPrefix(words[1], subjectPlaceholder)
	a.Relative = relative
	if relative && strings.HasPrefix(address, ":") {
		address = "/" + address
	}
	if a.Address, err = model.ParseAddress(address); err != nil || a.Address.Name == "" {
		return nil, invalid.Input(hint, "word 2, %.64q, is not PATH:NAME", words[1])
	}

	switch wrong := slices.IndexFunc(a.operands, func(o string) bool { return !strings.Contains(o, "=") }); {
	case words[0] == "set" && len(a.operands) == 1:
		a.Op = controller.OpSet
	case words[0] == "set":
		return nil, invalid.Input(hint, "set takes exactly one value")
	case words[0] != "call":
		return nil, invalid.Input(hint, "word 1, %.32q, is neither set nor call", words[0])
	case wrong >= 0:
		return nil, invalid.Input(hint, "word %d is not NAME=VALUE", wrong+3)
	}
	return a, nil
}

// Named returns the paths among the operands.
func (a *Action) Named() (paths []model.Path) {
	for _, text := range a.operands {
		if a.Op == controller.OpCall {
			_, text, _ = strings.Cut(text, "=")
		}
		if address, err := model.ParseAddress(text); err == nil && !address.Path.IsRoot() {
			paths = append(paths, address.Path)
		}
	}
	return paths
}

// Typed converts the operands to the types that the target declares. The router refuses names that
// the target does not have.
func (a *Action) Typed(s *model.Schema) (value model.Value, arguments []model.Argument, err error) {
	if a.Op == controller.OpSet {
		t := model.TypeString
		if i := s.SettingIndex(a.Address.Name); i >= 0 {
			t = s.Settings[i].Type
		} else if i := s.VariableIndex(a.Address.Name); i >= 0 {
			t = s.Variables[i].Type
		}
		value, err = model.ParseText(t, a.operands[0])
		return value, nil, err
	}

	var parameters []model.Field
	if i := s.FunctionIndex(a.Address.Name); i >= 0 {
		parameters = s.Functions[i].Parameters
	}
	for _, operand := range a.operands {
		name, text, _ := strings.Cut(operand, "=")
		t := model.TypeString
		if i := slices.IndexFunc(parameters, func(f model.Field) bool { return f.Name == name }); i >= 0 {
			t = parameters[i].Type
		}
		v, err := model.ParseText(t, text)
		if err != nil {
			return value, nil, fmt.Errorf("%s: %w", name, err)
		}
		arguments = append(arguments, model.Argument{Name: name, Value: v})
	}
	return value, arguments, nil
}

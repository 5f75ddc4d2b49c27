package policy

import (
	"strings"

	"banyan/internal/invalid"
	"banyan/internal/text/charset"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/corrective"
	"banyan/server/internal/workflows/incidents/timeline"
)

// KindProcedure is the kind of a checklist, and SettingSteps its only setting.
const (
	KindProcedure = "procedure"
	SettingSteps  = "steps"
)

// Procedures is the folder of checklists.
var Procedures = model.MustPath("/procedures")

// ProcedureSchema declares a checklist.
var ProcedureSchema = model.Schema{
	Kind: KindProcedure, Description: "A checklist for incidents. An incident keeps the steps as they were when it was attached.",
	Traits:   model.Traits{Status: model.ByQuality, Sends: model.SendsNothing, Stops: model.StopsNothing, Tenants: model.Allowed, Displays: model.ShowsAll, Undo: model.Allowed},
	Form:     procedureForm,
	Settings: []model.Setting{model.TextOption(SettingSteps, model.HoldsPaths, "One step on each line. To offer a command, add it after =>, like: Stop the pump => set {path}:setpoint 0")},
}

// Step is one line of a procedure.
type Step struct {
	Text    string
	Command *corrective.Action // may be nil
}

// ParseSteps reads the setting steps.
func ParseSteps(text string) (steps []Step, err error) {
	text, _ = charset.Decode(text, charset.UTF8) // settings are UTF-8, but may have a byte order mark
	for i, line := range strings.Split(text, "\n") {
		words, command, offers := strings.Cut(line, "=>")
		step := Step{Text: strings.TrimSpace(words)}
		switch {
		case step.Text == "" && !offers:
			continue
		case step.Text == "":
			return nil, invalid.Setting(SettingSteps, "say what it does before =>", "line %d has only a command", i+1)
		case len(line) > timeline.MaxValueBytes:
			return nil, invalid.Setting(SettingSteps, "", "line %d has %d bytes; the limit is %d", i+1, len(line), timeline.MaxValueBytes)
		case offers:
			if step.Command, err = corrective.Parse(command); err != nil {
				return nil, invalid.Setting(SettingSteps, "", "line %d: %v", i+1, err)
			}
		}
		steps = append(steps, step)
	}

	if len(steps) == 0 || len(steps) > timeline.MaxSteps {
		return nil, invalid.Setting(SettingSteps, "write one step on each line", "a procedure has 1 to %d steps, not %d", timeline.MaxSteps, len(steps))
	}
	return steps, nil
}

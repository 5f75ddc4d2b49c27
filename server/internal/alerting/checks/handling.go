package checks

import (
	"encoding/json"

	"banyan/access"
	"banyan/internal/invalid"
	"banyan/model"
)

// The function with which a handover tells the new node how the device's alerts were being handled.
const (
	FunctionImportHandling = "import_handling"
	FieldHandling          = "handling"
)

// MaxHandled is how many alerts of one device keep their handling in a handover.
const MaxHandled = 1000

var importHandlingFunction = model.Function{
	Name: FunctionImportHandling, Right: model.RightConfigure, Idempotent: true,
	Description: "Acknowledges, shelves and assigns the alerts that a device raises again after its handover. A handover calls it before it creates the device.",
	Parameters:  []model.Field{deviceField, {Name: FieldHandling, Type: model.TypeBytes, Description: "In a format that only nodes read."}},
}

// Handling is what users have done about an active alert. Later releases read it as JSON, so fields are only added.
type Handling struct {
	Definition model.Path     `json:"definition"` // at its owner
	Row        model.Path     `json:"row"`        // below the device
	Variable   string         `json:"variable,omitempty"`
	Check      string         `json:"check,omitempty"`
	Severity   model.Severity `json:"severity"` // a worse alert is not handled

	AcknowledgedBy string     `json:"acknowledged_by,omitempty"`
	Comment        string     `json:"comment,omitempty"`
	AssignedTo     string     `json:"assigned_to,omitempty"`
	ShelvedUntil   model.Time `json:"shelved_until,omitempty"`
}

// ParseHandling decodes FieldHandling.
func ParseHandling(data []byte) (all []Handling, err error) {
	if err := json.Unmarshal(data, &all); err != nil || len(all) > MaxHandled {
		return nil, invalid.Input("", "%s is malformed, or has more than %d alerts", FieldHandling, MaxHandled)
	}
	return all, nil
}

func (s *Service) importHandling(by access.Principal, device model.Path, data []byte) error {
	if err := mayBelow(s.cfg.Tree, s.cfg.Router.Decider(), by, device, model.RightConfigure); err != nil {
		return err
	}
	all, err := ParseHandling(data)
	if err == nil {
		s.ContinueHandling(by, device, all)
	}
	return err
}

// ContinueHandling is Engine.ContinueHandling.
func (s *Service) ContinueHandling(by access.Principal, device model.Path, all []Handling) {
	s.cfg.Engine().ContinueHandling(by, device, all)
}

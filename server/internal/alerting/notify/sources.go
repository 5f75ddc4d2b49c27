package notify

import (
	"bytes"
	"cmp"
	"encoding/json"

	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/core/releases"
)

// maskSources removes from a notification what its alert shows of sources that a reader may not see.
func maskSources(sent *Alert, full *alerts.Alert, r reader) {
	if a := full.For(r.decider, r.who); a != full {
		sent.Message, sent.Labels = a.Message, a.Labels
		sent.Value, sent.Current, sent.Limit = a.Value, a.Current, a.Limit
		sent.Description, sent.Runbook = a.Description, a.Runbook
	}
}

// maskedAlert is the stored form of an alert that has sources or parts. Routes store their texts unmasked, and
// after a restart the alert itself may be gone, so this decides who gets those texts.
type maskedAlert struct {
	Path        model.Path        `json:"path"`
	Definition  model.Path        `json:"definition"`
	Context     model.Path        `json:"context"`
	Root        model.Path        `json:"root,omitzero"`
	Named       []model.Path      `json:"named,omitempty"`
	Sources     []model.Path      `json:"sources"`
	Label       string            `json:"label,omitempty"`
	Labels      map[string]string `json:"labels,omitempty"`
	Description string            `json:"description,omitempty"`
	Runbook     string            `json:"runbook,omitempty"`
	Divisible   bool              `json:"divisible,omitempty"`
}

// encodeMasked returns nil for no alert, and for one that every reader gets whole.
func encodeMasked(a *alerts.Alert) []byte {
	if a == nil || !a.MayBeMasked() {
		return nil
	}
	a = a.Masked()
	return marshal(maskedAlert{a.Path, a.Definition, a.Context, a.Root, a.Named, a.Sources, a.Label, a.Labels, a.Description, a.Runbook, a.Divisible})
}

// journalSources stores the masked form of an alert if it has changed. forgetClosed deletes it.
func (d *dispatcher) journalSources(a *alerts.Alert) {
	record := encodeMasked(a)
	if !bytes.Equal(record, encodeMasked(cmp.Or(d.open[a.ID], d.closed[a.ID]))) && d.cfg.Releases.AllRun(releases.Format7) {
		d.queue.journal[maskedPrefix+a.ID] = record
	}
}

// restoreSources treats a stored alert as closed, which counts only unless it is still open.
func (d *dispatcher) restoreSources(id string, record []byte) error {
	var m maskedAlert
	if err := json.Unmarshal(record, &m); err != nil {
		return err
	}
	d.closed[id] = &alerts.Alert{
		ID: id, Path: m.Path, Definition: m.Definition, Context: m.Context, Root: m.Root, Named: m.Named, Sources: m.Sources,
		Label: m.Label, Labels: m.Labels, Description: m.Description, Runbook: m.Runbook, Divisible: m.Divisible,
	}
	return nil
}

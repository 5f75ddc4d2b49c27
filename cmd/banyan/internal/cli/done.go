package cli

import (
	"strings"

	"banyan/internal/command"
	"banyan/internal/rest"
	"banyan/proto/apiv1"
)

// PrintDone prints the outcome of a change, and the node that made it.
func (c *Invocation) PrintDone(what string, done DoneJSON) error {
	if c.JSON {
		return c.PrintJSON(done)
	}
	if done.Revision != "" {
		what += ", revision " + done.Revision
	}
	if len(done.Via) > 0 {
		what += ", at " + Route(done.Via)
	}
	if !done.Mirrored {
		what += " (this node does not show it yet)"
	}
	return c.Printf("%s\n", Clean(what))
}

// DoneJSON is the outcome of a change.
type DoneJSON struct {
	ID       string         `json:"id,omitempty"`
	Revision string         `json:"revision,omitempty"`
	Mirrored bool           `json:"mirrored"`
	Via      []string       `json:"via,omitempty"`
	Command  command.Report `json:"command,omitzero"`
}

// PrintReferences prints the report of a move or a handover.
func (c *Invocation) PrintReferences(report []rest.MoveReference) error {
	if len(report) == 0 {
		return nil
	}

	t := &Table{}
	t.Add("OUTCOME", "NODE", "SETTING", "BEFORE", "AFTER", "DETAIL")
	for _, r := range report {
		t.Add(r.Outcome, r.Node, OrDash(strings.Trim(r.Path+":"+r.Setting, ":")), OrDash(r.Before), OrDash(r.After), r.Detail)
	}
	return t.Write(c.Out)
}

// ReferencesIn returns the report of a move that is the result of a function.
func ReferencesIn(answer *apiv1.CallResponse) (report []rest.MoveReference) {
	table := TableOf(answer, "references")
	for _, row := range table.Rows {
		cells := map[string]string{}
		for i, cell := range row.GetListValue().GetValues() {
			cells[table.Names[i]] = cell.GetStringValue()
		}
		if !strings.HasPrefix(cells["path"], "/") { // the line is about a whole node
			cells["path"] = ""
		}
		report = append(report, rest.MoveReference{
			Node: cells["node"], Path: cells["path"], Setting: cells["setting"], Outcome: cells["outcome"],
			Before: cells["before"], After: cells["after"], Detail: cells["detail"],
		})
	}
	return report
}

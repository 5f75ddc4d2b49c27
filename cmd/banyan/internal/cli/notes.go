package cli

import (
	"fmt"
	"strings"

	"banyan/model"
)

// NoteLeftOut names the nodes whose alerts and checks the user cannot see.
func (c *Invocation) NoteLeftOut(nodes []string) {
	if len(nodes) == 0 {
		return
	}
	const listed = 10
	names := strings.Join(nodes[:min(len(nodes), listed)], ", ")
	if len(nodes) > listed {
		names += fmt.Sprintf(" and %d more", len(nodes)-listed)
	}
	c.Note("Alerts and checks of devices at %s are left out by an export or your rules. Both need \"related\", and must include the devices' parents. "+
		"An export that hides names or kinds needs a second one with the preset alerts-only.", Clean(names))
}

// NoteUnsearched names the nodes whose event logs could not be searched in full. They may well have answered,
// and have lost events, as in a restore.
func (c *Invocation) NoteUnsearched(nodes []string) {
	if len(nodes) > 0 {
		c.Note("this may be incomplete: events of %s are missing; `banyan events search` for the same time says why", Clean(strings.Join(nodes, ", ")))
	}
}

// NoteUnanswered names the nodes that did not answer.
func (c *Invocation) NoteUnanswered(nodes []string) {
	if len(nodes) > 0 {
		c.Note("this may be incomplete: no answer from %s", Clean(strings.Join(nodes, ", ")))
	}
}

// Incomplete is the error after a result that lacks some nodes; nil if none is named.
func Incomplete(op, nodes string) error {
	if nodes == "" {
		return nil
	}
	return model.Errorf(model.KindUnavailable, "%s: no answer from %s", op, nodes)
}

// NoteProblem prints a problem and its hint to standard error.
func (c *Invocation) NoteProblem(problem, hint string) {
	if problem != "" {
		c.Note("%s%s: %s.", strings.ToUpper(problem[:1]), Clean(problem[1:]), Clean(hint))
	}
}

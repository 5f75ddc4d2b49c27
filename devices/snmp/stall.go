package snmp

import (
	"context"
	"errors"
	"strings"
	"time"

	"banyan/devices"
	"banyan/devices/profiles"
	"banyan/model"
)

// A table stalls if the agent leaves a request for it unanswered, and then answers another. That happens
// when the subagent that serves it hangs. The poll goes on with the other tables.

// stallProblem begins the entry in the variable problems.
const stallProblem = "no answer for these tables: "

// stallCheck is listed once a table has stalled, so that it does not count as watching other devices.
var stallCheck = profiles.DeviceCheck{
	Name: "unreadable", Variable: "problems", Warning: profiles.Level{When: `value.startsWith("` + stallProblem + `")`},
	Delay: 5 * time.Minute, Transient: "true", Live: true,
	Message: "{device}: the agent answers, but gives {vars.problems}",
	Description: "The checks on these tables do not work. Restart the agent or the subagent that serves them. " +
		"If it is only slow, raise the setting timeout; if datagrams are lost, raise retries.",
}

// tolerateStall takes the error of reading a table. It notes a stall and returns nil, or else returns
// the error with the table's name.
func (d *device) tolerateStall(ctx context.Context, table string, err error) error {
	e, is := errors.AsType[*model.Error](err)
	if !is || e.Kind != model.KindTimeout {
		return err
	}
	if devices.PaceOf(ctx) == nil || !d.session.stillAnswers(ctx) {
		named := *e
		named.Detail += ", at the table " + table
		return &named
	}
	d.stalled = append(d.stalled, table)
	d.hasStalled = true
	return nil
}

// stillAnswers asks for the uptime.
func (s *session) stillAnswers(ctx context.Context) bool {
	if s.acquire(ctx) != nil {
		return false
	}
	defer s.release()
	strategy := s.waitInFull // a timeout for a single object says nothing about request sizes
	err := s.getSome(ctx, []oid{oidUptime + ".0"}, make([]reading, 1))
	s.waitInFull = strategy
	return err == nil
}

// stallProblems returns the entry for the tables that have stalled in this poll, if any.
func (d *device) stallProblems() []string {
	if len(d.stalled) == 0 {
		return nil
	}
	return []string{stallProblem + strings.Join(d.stalled, ", ")}
}

// publishStalled marks all values of a table as bad, and removes no row. It goes by the stored children,
// because the table may not have been read since the node started.
func (t *tableState) publishStalled(d *device, to devices.Publisher) error {
	d.tallyRow(t, nil)
	if t.statics != nil {
		t.statics.at = time.Time{}
	}
	for _, stored := range devices.StoredChildren(to) {
		if stored.Segment != t.declared.Name {
			continue
		}
		folder, err := to.Child(stored.Segment, stored.Label, devices.FolderSchema)
		if err != nil {
			return err
		}
		for _, row := range devices.StoredChildren(folder) {
			child, err := folder.Child(row.Segment, row.Label, t.schema)
			if err != nil {
				return err
			}
			child.Publish(t.failedBatch())
		}
	}
	return nil
}

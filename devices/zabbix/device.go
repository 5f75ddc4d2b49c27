package zabbix

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"

	"banyan/devices"
	"banyan/devices/profiles"
	"banyan/model"
)

// device is one agent. Only polls use it, apart from profile.
type device struct {
	agent       agent
	secrets     secrets
	host        string              // of the address
	chosen      []*profiles.Profile // a nil entry stands for the default profile, which depends on the operating system
	maxRows     int
	processes   []string
	processRows *devices.Rows

	profile  atomic.Pointer[mergedProfile] // nil until it is detected
	tables   []tableState
	counters map[string]counter // of the last poll, if it succeeded
}

var (
	_ devices.Shaper  = (*device)(nil)
	_ devices.Checked = (*device)(nil)
	_ devices.Paced   = (*device)(nil)
)

// use merges the chosen profiles. system replaces the entry for the default profile.
func (d *device) use(system *profiles.Profile) {
	list := slices.Clone(d.chosen)
	if at := slices.Index(list, nil); at >= 0 {
		list[at] = system
	}
	p := merge(list)
	p.system = system
	if len(d.processes) > 0 {
		p.Checks = append(p.Checks, devices.ProcessChecks()...)
	}

	d.tables = make([]tableState, len(p.Tables))
	for i := range p.Tables {
		t := &p.Tables[i]
		d.tables[i] = tableState{declared: t, table: t.Driver.(*table), rows: &devices.Rows{Segment: t.Name, Label: t.Title}}
	}
	d.profile.Store(p)
}

// Shape is the schema with the profile's points.
func (d *device) Shape() *model.Schema {
	if p := d.profile.Load(); p != nil {
		return p.shape
	}
	return nil
}

// Checks returns those of the profile.
func (d *device) Checks() (checks []profiles.DeviceCheck, known bool) {
	if p := d.profile.Load(); p != nil {
		return p.Checks, true
	}
	return nil, false
}

// Paces makes timeout apply to each request.
func (*device) Paces() {}

// Poll requests every key of the profile, one after another.
func (d *device) Poll(ctx context.Context, publish devices.Publisher) error {
	r := &round{agent: &d.agent, secrets: d.secrets, host: d.host, replies: map[string]*reply{}, before: d.counters, after: map[string]counter{}}
	r.builtin = len(d.chosen) == 1 && d.chosen[0] == nil
	d.counters = nil
	if err := d.checkAgent(ctx, r); err != nil {
		return err
	}
	var own []devices.Update
	for _, points := range d.profile.Load().parts {
		own = append(own, r.values(ctx, points, nil, "")...)
	}
	if r.failed != nil {
		return r.failed
	}
	for i := range own {
		own[i].Variable = firstPoint + i
	}
	var keep []string
	for i := range d.tables {
		if err := d.tables[i].poll(ctx, r, publish, d.maxRows); err != nil {
			return err
		}
		keep = append(keep, d.tables[i].declared.Name)
	}
	if len(d.processes) > 0 {
		if err := d.countProcesses(ctx, r, publish); err != nil {
			return err
		}
		keep = append(keep, d.processRows.Segment)
	}
	resume := devices.PaceOf(ctx).Pause()
	publish.Keep(keep)
	resume()
	publish.Publish(append(own, devices.Update{Variable: variableProblems, Value: model.String(r.problemText()), Source: now()}))
	d.counters = r.after
	if r.undecodable {
		devices.ReportUndecodable(publish, "")
	}
	return nil
}

// checkAgent checks that the agent answers, and chooses the default profile.
func (d *device) checkAgent(ctx context.Context, r *round) error {
	if err := r.ping(ctx); err != nil || !slices.Contains(d.chosen, nil) {
		return err
	}
	system := r.get(ctx, "system.uname")
	current := d.profile.Load()
	var refused *refusal
	switch {
	case r.failed != nil:
		return r.failed
	case system.err != nil && current != nil:
		return nil
	case errors.As(system.err, &refused):
		return errors.New("set profile, because the agent does not tell its operating system: system.uname: " + printable(refused.text))
	case system.err != nil:
		return system.err
	}
	p := linux()
	if strings.HasPrefix(system.text, "Windows") {
		p = windows()
	}
	if current != nil && current.system == p {
		return nil
	}
	d.use(p)
	return devices.ErrReshaped
}

var (
	processSchema = devices.ProcessSchema(Kind)
	processKey, _ = parseKey("proc.num[{#NAME}]")
	processCount  = []profiles.Point{{Name: "count", Type: model.TypeInt64, Driver: &item{key: processKey}}}
)

func (d *device) countProcesses(ctx context.Context, r *round, publish devices.Publisher) error {
	var rows []devices.Row
	var values [][]devices.Update
	for _, name := range d.processes {
		rows = append(rows, devices.Row{Name: name, Schema: processSchema})
		values = append(values, r.values(ctx, processCount, map[string]string{"{#NAME}": name}, ""))
	}
	return r.place(ctx, publish, d.processRows, rows, values)
}

// Call refuses: there are no functions but the common ones.
func (*device) Call(context.Context, int, []model.Argument, devices.Publisher) ([]model.Argument, error) {
	return nil, model.Errorf(model.KindUnsupported, "there is no such function")
}

// Write refuses: items are read.
func (*device) Write(context.Context, int, model.Value, devices.Publisher) error {
	return model.Errorf(model.KindUnsupported, "an agent's values cannot be written")
}

// Close has nothing to release: no connection outlasts its request.
func (*device) Close() error { return nil }

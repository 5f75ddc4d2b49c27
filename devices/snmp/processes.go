package snmp

import (
	"context"
	"maps"
	"slices"

	"banyan/devices"
	"banyan/internal/text/charset"
	"banyan/model"
)

// oidProcessName is hrSWRunName.
const oidProcessName oid = ".1.3.6.1.2.1.25.4.2.1.2"

var processSchema = devices.ProcessSchema(Kind)

// processes shows how many processes of each watched name are running. A row for every process
// would create and remove hundreds of contexts.
type processes struct {
	names []string
	rows  *devices.Rows
}

// pollProcesses reads and publishes the watched processes, and returns keep with their folder.
func (d *device) pollProcesses(ctx context.Context, publish devices.Publisher, keep []string) ([]string, error) {
	p := &d.processes
	if len(p.names) == 0 {
		return keep, nil
	}
	found := &lookup{values: map[string]reading{}, limit: maxRowsLimit}
	errs, readErr := d.session.walkColumns(ctx, []oid{oidProcessName}, "", found)
	if err := d.tolerateStall(ctx, "processes", readErr); err != nil {
		return nil, err
	}
	quality := model.QualityGood
	failed := readErr != nil || errs != nil
	incomplete := failed || len(found.values) == 0 || len(found.values) >= found.limit
	isBroken := func(r reading) bool { return r.form == broken }
	if incomplete || slices.ContainsFunc(slices.Collect(maps.Values(found.values)), isBroken) {
		quality = qualityFailed // an agent always lists at least itself, so an empty list is a failure too
	}
	running := make([]string, 0, len(found.values))
	undecodable := false
	for _, r := range found.values {
		name, ok := charset.Decode(r.text, d.texts.encoding)
		undecodable = undecodable || !ok
		name, _ = show(name, asText)
		running = append(running, name)
	}
	if p.rows == nil {
		p.rows = devices.ProcessRows()
	}
	rows := make([]devices.Row, len(p.names))
	for i, name := range p.names {
		rows[i] = devices.Row{Name: name, Schema: processSchema}
	}
	children, err := p.rows.Place(publish, rows)
	for i, child := range children {
		u := devices.Update{Quality: quality, Source: model.TimeOf(d.session.now())}
		if quality == model.QualityGood {
			u.Value = model.Int64(devices.CountProcesses(p.names[i], running))
		}
		if undecodable && !isASCII(p.names[i]) && u.Value.Int64() == 0 { // it may be one of those
			u.Value, u.Quality = model.Value{}, qualityFailed
			d.texts.undecodable.Store(&p.rows.Segment)
		}
		child.Publish([]devices.Update{u})
	}
	return append(keep, p.rows.Segment), err
}

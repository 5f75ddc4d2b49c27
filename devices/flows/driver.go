package flows

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"banyan/devices"
	"banyan/model"
)

// Driver is the flow collector's driver.
type Driver struct{}

var _ devices.Driver = Driver{}

// Schema declares what all such devices have.
func (Driver) Schema() *model.Schema { return schema }

// Open checks the settings; listening begins with the stream.
func (Driver) Open(settings devices.Settings) (devices.Device, error) {
	o, err := parse(settings)
	if err != nil {
		return nil, err
	}
	return &device{options: o, collector: newCollector(o.by, o.top)}, nil
}

// device is a flow collector on one UDP port.
type device struct {
	options options

	mu        sync.Mutex // guards the rest
	collector *collector // keeps templates and sampling rates when the stream restarts
	listenErr error      // why nothing can be received; nil while listening
	published counts
}

var _ devices.Streamer = (*device)(nil)

// Poll publishes the counters, and fails while the port cannot be opened.
func (d *device) Poll(_ context.Context, publish devices.Publisher) error {
	d.mu.Lock()
	listenErr := d.listenErr
	c := d.collector.counts
	table := d.collector.table()
	d.published = c
	d.mu.Unlock()
	if listenErr != nil {
		return listenErr
	}
	now := model.TimeOf(time.Now())
	publish.Publish(append(c.updates(now), devices.Update{Variable: variableExporters, Value: model.TableValue(table), Source: now}))
	return nil
}

// publishChanges publishes the counters if they have changed.
func (d *device) publishChanges(publish devices.Publisher) {
	d.mu.Lock()
	c := d.collector.counts
	changed := c != d.published
	d.published = c
	d.mu.Unlock()
	if changed {
		publish.Publish(c.updates(model.TimeOf(time.Now())))
	}
}

func (c *counts) updates(now model.Time) []devices.Update {
	values := [...]int64{
		variableReceived: c.received, variableKept: c.stored, variableUnparsed: c.unparsed, variableRefused: c.refused, variableLost: c.lost,
		variableLostByKernel: c.lostByKernel, variableMissed: c.missed,
	}
	updates := make([]devices.Update, 0, len(values)+1)
	for i, v := range values {
		updates = append(updates, devices.Update{Variable: i, Value: model.Int64(v), Source: now})
	}
	return updates
}

var exporterColumns = []model.Column{
	{Name: "address", Type: model.TypeString}, {Name: "format", Type: model.TypeString}, {Name: "received", Type: model.TypeInt64},
	{Name: "missed", Type: model.TypeInt64}, {Name: "templates", Type: model.TypeInt64}, {Name: "last_heard", Type: model.TypeTime},
}

// table shows the exporters in the order of their addresses.
func (c *collector) table() *model.Table {
	all := make([]*exporter, 0, len(c.exporters))
	for _, e := range c.exporters {
		all = append(all, e)
	}
	slices.SortFunc(all, func(a, b *exporter) int { return cmp.Or(a.address.Compare(b.address), cmp.Compare(a.format, b.format)) })
	t := &model.Table{Columns: exporterColumns, Rows: make([][]model.Value, len(all))}
	for i, e := range all {
		t.Rows[i] = []model.Value{
			model.String(e.address.String()), model.String(e.format), model.Int64(e.records), model.Int64(e.missed), model.Int64(int64(e.templates)), model.Instant(e.lastSeen),
		}
	}
	return t
}

// Call is never called: no function is declared.
func (*device) Call(context.Context, int, []model.Argument, devices.Publisher) ([]model.Argument, error) {
	return nil, model.Errorf(model.KindUnsupported, "a flow collector has no functions")
}

// Write is never called: no variable is declared writable.
func (*device) Write(context.Context, int, model.Value, devices.Publisher) error {
	return model.Errorf(model.KindUnsupported, "a flow collector has no writable variable")
}

// Close does nothing: the stream closes the port when it ends.
func (*device) Close() error { return nil }

package snmp

import (
	"context"
	"errors"
	"time"

	"banyan/devices"
	"banyan/internal/text/clip"
	"banyan/model"
)

const walkRoot oid = ".1.3.6.1"

// Call runs walk, the only function.
func (d *device) Call(ctx context.Context, function int, arguments []model.Argument, _ devices.Publisher) ([]model.Argument, error) {
	if function != 0 {
		return nil, model.Errorf(model.KindUnsupported, "an SNMP device has no such function")
	}
	root, limit := walkRoot, int64(defaultWalkLimit)
	if v := devices.Argument(arguments, "oid"); !v.IsNone() && v.Text() != "" {
		numbers, err := numbersOf(d.driver.MIBs, v.Text())
		if err != nil {
			return nil, err
		}
		if root, err = parseOID(numbers); err != nil {
			return nil, err
		}
	}
	if v := devices.Argument(arguments, "limit"); !v.IsNone() {
		if limit = v.Int64(); limit < 1 || limit > maxWalkLimit {
			return nil, model.Errorf(model.KindInvalid, "limit is %d, and can be 1 to %d", limit, maxWalkLimit)
		}
	}
	list := &listing{root: root, mibs: d.driver.MIBs, limit: int(limit), table: &model.Table{Columns: []model.Column{
		{Name: "oid", Type: model.TypeString}, {Name: "type", Type: model.TypeString}, {Name: "value", Type: model.TypeString},
		{Name: "name", Type: model.TypeString},
	}}}
	if err := d.walkInto(ctx, list); err != nil {
		return nil, err
	}
	return []model.Argument{
		{Name: "objects", Value: model.TableValue(list.table)}, {Name: "complete", Value: model.Bool(!list.full)},
	}, nil
}

// walkInto walks the subtree. If that is empty, it gets the root itself, which may be a single object.
func (d *device) walkInto(ctx context.Context, list *listing) error {
	errs, err := d.session.walkColumns(ctx, []oid{list.root}, "", list)
	if err := errors.Join(append(errs, err)...); err != nil {
		return err
	}
	if len(list.table.Rows) > 0 {
		return nil
	}
	answer := make([]reading, 1)
	if err := d.session.get(ctx, []oid{list.root}, answer); err != nil {
		return err
	}
	if answer[0].present() {
		list.add(list.root, answer[0])
	}
	return nil
}

// listing collects the results of a walk, up to the limits of a table.
type listing struct {
	root  oid
	mibs  MIBs // may be nil
	limit int
	bytes int
	full  bool
	table *model.Table
}

// maxListingBytes leaves space for a table's overhead.
const maxListingBytes = model.MaxValueBytes / 2

func (*listing) stamp(reading, time.Time) {}

func (l *listing) collect(_ int, index string, r reading) bool {
	if len(l.table.Rows) == l.limit || l.bytes > maxListingBytes {
		l.full = true
		return false
	}
	l.add(l.root+oid("."+index), r)
	return true
}

func (l *listing) add(o oid, r reading) {
	const maxValueBytes = 4096 // bytes per value
	text := withoutControls(r.plain())
	if len(text) > maxValueBytes {
		text = clip.Prefix(text, maxValueBytes) + "..."
	}
	name := ""
	if l.mibs != nil {
		name = l.mibs.Name(o.String())
	}
	cells := []model.Value{model.String(o.String()), model.String(r.typeName()), model.String(text), model.String(name)}
	for _, c := range cells {
		l.bytes += c.Size()
	}
	l.table.Rows = append(l.table.Rows, cells)
}

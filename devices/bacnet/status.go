package bacnet

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"banyan/devices"
	"banyan/devices/bacnet/internal/client"
	"banyan/internal/bacnet/wire"
	"banyan/internal/invalid"
	"banyan/model"
)

// publishStatus publishes the device's own variables. The caller holds mu.
func (d *device) publishStatus(out publisher, s *session) {
	reads := "ReadProperty"
	if s.Multiple {
		reads = fmt.Sprintf("ReadPropertyMultiple, up to %d bytes", s.valueReader.Budget())
	}
	warnings := slices.Sorted(maps.Values(d.warnings))
	if d.heartbeat.isHalted() {
		warnings = append(warnings, "the device is "+d.heartbeat.status+", so its values are uncertain")
	}

	texts := [deviceVariables]string{
		variableName: d.nameplate.name, variableVendor: d.nameplate.vendor, variableModel: d.nameplate.model, variableFirmware: d.nameplate.firmware,
		variableSystemStatus: d.heartbeat.status, variableBoundTo: s.Address.String(), variableLocal: s.Socket.Local().String(),
		variableReads: reads, variableWarning: strings.Join(warnings, "; "),
	}
	counts := [deviceVariables]int64{
		variableLeftOut: int64(len(d.listing.leftOut)), variableTimed: int64(len(d.overrides.list)),
		variableBackfilled: d.backfilled, variableMalformed: s.Socket.Malformed(),
	}
	d.countObjects(&counts)

	updates := make([]devices.Update, deviceVariables)
	now := model.TimeOf(time.Now())
	for i := range updates {
		updates[i] = devices.Update{Variable: i, Value: model.Int64(counts[i]), Source: now}
		if schema.Variables[i].Type == model.TypeString {
			updates[i].Value = model.String(texts[i])
		}
		if d.nameplate.undecodable && strings.ContainsRune(texts[i], utf8.RuneError) {
			updates[i].Quality = devices.QualityUndecodable
		}
	}
	out.Publish(updates)

	isUndecodable := func(o *object) bool {
		return o.desc != nil && o.desc.undecodable || o.valueProblem == problemUndecodable
	}
	if d.nameplate.undecodable || slices.ContainsFunc(d.order, isUndecodable) {
		devices.ReportUndecodable(out.Publisher, "")
	}
}

func (d *device) countObjects(counts *[deviceVariables]int64) {
	for _, o := range d.order {
		switch {
		case o.isPending():
			counts[variablePending]++
			continue
		case o.cov.isLive():
			counts[variableSubscribed]++
		default:
			counts[variablePolled]++
		}

		if o.quality() != model.QualityGood {
			counts[variableBad]++
		}
		if d.isOverridden(o) {
			counts[variableOverridden]++
		}
	}
}

// Call runs the device's own functions.
func (d *device) Call(ctx context.Context, function int, arguments []model.Argument, publish devices.Publisher) ([]model.Argument, error) {
	out := publisher{publish, scopeCall}
	switch function {
	case functionProblems:
		return d.problems(devices.Argument(arguments, "offset").Int64())
	case functionRead:
		return d.anyProperty(ctx, out, arguments)
	case functionForgetOverrides:
		return d.forgetOverrides(ctx, out)
	case functionForgetLocks:
		return nil, d.forgetLocks(ctx)
	}

	d.mu.Lock()
	defer d.mu.Unlock()
	d.pausedUntil = time.Time{}
	d.invalidateCatalog()
	return nil, nil
}

const problemsPage = 500

func (d *device) problems(offset int64) ([]model.Argument, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case offset < 0:
		return nil, invalid.Input("", "offset is negative")
	case d.session == nil || d.listing == nil:
		return nil, model.Errorf(model.KindUnavailable, "the device has not answered: see its %s", devices.VariableLastError)
	}

	table := &model.Table{Columns: columns(model.TypeString, "object", "name", "problem")}
	total := int64(0)
	add := func(id wire.Object, name, problem string) {
		total++
		if total > offset && len(table.Rows) < problemsPage {
			table.Rows = append(table.Rows, []model.Value{model.String(id.String()), model.String(name), model.String(problem)})
		}
	}
	for _, o := range d.order {
		if !o.isPending() && o.quality() != model.QualityGood {
			add(o.id, o.label, o.status())
		}
	}
	for _, id := range d.listing.leftOut {
		add(id, "", "its type is not shown; the function read reaches it")
	}
	return []model.Argument{{Name: "objects", Value: model.TableValue(table)}, {Name: "total", Value: model.Int64(total)}}, nil
}

func (d *device) anyProperty(ctx context.Context, out publisher, arguments []model.Argument) ([]model.Argument, error) {
	id, isObject := wire.ObjectNamed(devices.Argument(arguments, "object").Text())
	property, isProperty := wire.PropertyNamed(devices.Argument(arguments, "property").Text())
	index := devices.Argument(arguments, "index")
	switch {
	case !isObject:
		return nil, invalid.Input("", "object must be like analog-input-1, device-%d or type-130-1", d.instance)
	case !isProperty:
		return nil, invalid.Input("give its number", "the name of this property is not known")
	case index.Int64() < 0 || index.Int64() > math.MaxUint32:
		return nil, invalid.Input("", "index is out of range")
	case id.Type() == wire.AccessCredential && !d.allowDoors: // its card numbers and PINs open doors
		return nil, notAllowed("reading credentials", "allow_doors")
	}

	s, err := d.connect(ctx, out)
	if err != nil {
		return nil, err
	}
	result := s.Get(ctx, client.Ref{Object: id, Property: property, Index: uint32(index.Int64()), Indexed: !index.IsNone()})
	switch {
	case client.IsAny(result.Err, wire.ErrUnknownObject, wire.ErrUnknownProperty, wire.ErrArrayIndex):
		return nil, model.Errorf(model.KindNotFound, "the device answers %v", result.Err)
	case result.Err != nil:
		return nil, s.classify(result.Err)
	}
	return []model.Argument{{Name: "value", Value: model.String(result.Value.String())}}, nil
}

func (d *device) forgetOverrides(ctx context.Context, out publisher) ([]model.Argument, error) {
	if err := d.commanding.Take(ctx); err != nil {
		return nil, err
	}
	defer d.commanding.Free()

	count, unreadable := 0, d.restore(ctx, out) != nil
	d.locked(func() {
		count = len(d.overrides.list)
		d.overrides.unsaved = d.overrides.unsaved || unreadable
	})
	if err := d.editOverrides(ctx, out, matchAll); err != nil {
		return nil, err
	}
	return []model.Argument{{Name: "forgotten", Value: model.Int64(int64(count))}}, d.reportAlarms(ctx, out)
}

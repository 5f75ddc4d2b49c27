package bacnet

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"banyan/devices"
	"banyan/devices/bacnet/internal/client"
	"banyan/internal/bacnet/wire"
	"banyan/internal/command"
	"banyan/internal/text/clip"
	"banyan/model"
)

// buildCommand is like checkCommand, but first describes the object if it is not known yet, or if the
// command depends on a state's text or a limit. Either can change without a new database revision.
func (d *device) buildCommand(ctx context.Context, out publisher, path []string, arguments []model.Argument, release bool) (*writeCommand, error) {
	c, refusal := d.checkCommand(path, arguments, release)
	byText := !devices.Argument(arguments, "text").IsNone()
	switch kind := model.KindOf(refusal); {
	case refusal == nil && release: // it needs no description
		return c, nil
	case refusal == nil && !byText && c.limitViolation() == "":
		return c, nil
	case refusal == nil, kind == model.KindUnavailable, byText && kind == model.KindInvalid:
	default:
		return nil, refusal
	}

	id, _ := wire.ObjectNamed(path[0]) // checkCommand has checked it
	err := d.describeNow(ctx, out, id)
	switch {
	case err == nil, release && d.isListed():
		return d.checkCommand(path, arguments, release)
	case refusal == nil && !byText:
		return c, nil
	case model.KindOf(refusal) == model.KindInvalid:
		return nil, refusal
	}
	return nil, model.Errorf(model.KindUnavailable, "nothing was written: %v", err)
}

func (d *device) isListed() (listed bool) {
	d.locked(func() { listed = d.listing != nil })
	return listed
}

// ensureListed reads the object list if no poll has, since it says which objects are locks.
func (d *device) ensureListed(ctx context.Context, out publisher, s *session) error {
	if d.isListed() {
		return nil
	}
	if err := d.takeUrgently(ctx, d.cataloguing); err != nil {
		return err
	}
	defer d.cataloguing.Free()

	if d.isListed() {
		return nil
	}
	defer d.wake(jobCatalog)
	return d.refreshListing(ctx, out, s)
}

// describeNow describes one object ahead of the others.
func (d *device) describeNow(ctx context.Context, out publisher, id wire.Object) error {
	s, err := d.connect(ctx, out)
	if err != nil {
		return err
	}
	if err := d.ensureListed(ctx, out, s); err != nil {
		return err
	}

	var o *object
	d.locked(func() { o = d.objects[id] })
	if o == nil {
		return nil
	}
	reads := []objectRead{{object: o, list: describeProperties(id.Type())}}
	if err := fetch(ctx, &s.textReader, reads); err != nil {
		return s.classify(err)
	}

	d.mu.Lock()
	defer d.mu.Unlock()
	desc, err := describe(id, byProperty(client.Refs(id, reads[0].list...), reads[0].results), d.encoding)
	switch {
	case d.session != s:
		return errSessionEnded
	case err != nil:
		return fmt.Errorf("the object cannot be read: %w", err)
	case desc.namesUnread != nil && o.desc != nil && o.desc.namesUnread == nil:
		return fmt.Errorf("the names of its states cannot be read: %w", desc.namesUnread)
	}

	for _, change := range o.changes(desc) {
		command.Warn(ctx, change)
	}
	if err := d.applyDescription(out, reads[0]); err != nil {
		return err
	}
	d.wake(jobSubscriptions)
	return d.applyAll(out, reads)
}

// noteChanges records an event for each change of meaning. It must be called before the object gets
// its new description. The caller holds mu.
func (d *device) noteChanges(o *object, now *description) {
	for _, change := range o.changes(now) {
		d.queueEvent(o.id, &eventRedefined, model.SeverityWarning, cmp.Or(now.name, o.label)+": "+change)
	}
	if now.namesUnread == nil {
		o.stateNames = now.names
	}
}

// changes lists how a new description changes the meaning of an object: its name, or its states.
func (o *object) changes(now *description) (list []string) {
	if o.isRenamed(now.name) {
		list = append(list, fmt.Sprintf("the object's name has changed from %q to %q", o.label, now.name))
	}
	if o.stateNames != nil && now.namesUnread == nil && !maps.Equal(o.stateNames, now.names) {
		list = append(list, fmt.Sprintf("its states have changed from (%s) to (%s)", listStates(o.stateNames), listStates(now.names)))
	}
	return list
}

func (o *object) isRenamed(name string) bool {
	switch {
	case name == "" || o.label == o.id.String():
		return false
	case o.desc != nil && o.desc.name != "":
		return name != o.desc.name
	}
	return labelKey(name) != labelKey(o.label)
}

// labelKey returns the part of a name that is sure to survive in a stored label, which is cleaned and
// shortened.
func labelKey(name string) string {
	const length = 64
	words := strings.FieldsFunc(name, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
	return clip.Prefix(strings.Join(words, ""), length)
}

func listStates(names wire.Names) string {
	var states []string
	for _, n := range slices.Sorted(maps.Keys(names)) {
		states = append(states, fmt.Sprintf("%d %s", n, names[n]))
	}
	return clip.Marked(strings.Join(states, ", "), maxText, "…")
}

package background

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"banyan/access"
	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/alerting/notify/message"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/controller"
	"banyan/store"
)

const (
	// lookBack is how long before a fault, or before its end, a change is worth a mention.
	lookBack = time.Hour
	// retention lets the reminders of a day have the changes that the first message had.
	retention = 24 * time.Hour
	// readTimeout is the longest that a notification waits for the local audit log.
	readTimeout = 200 * time.Millisecond
	// maxUnread bounds the rows that one refresh searches, such as the first after a start.
	maxUnread = 10_000

	maxShown    = 3
	maxRetained = 50 // for one device or definition
)

// The actions of a message.Change.
const (
	created = "created"
	changed = "changed"
	set     = "set"
	called  = "called"
	removed = "removed"
)

// Refresh reads what is new in the audit log. If that fails or is slow, messages go without it.
func (f *Finder) Refresh(ctx context.Context) {
	head := f.Store.AuditHead().Seq
	if head == f.read {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	cutoff := f.Now().Add(-retention)
	rows, _, err := f.Store.Audit(ctx, store.AuditQuery{
		After: max(f.read, head-min(head, maxUnread)), Before: head + 1, Since: model.TimeOf(cutoff), Outcome: audit.OutcomeDone, Limit: store.MaxAuditRows,
	})
	if err != nil {
		return
	}

	f.read = head
	for i := range rows {
		f.add(&rows[i])
	}
	maps.DeleteFunc(f.changes, func(_ model.Path, all []message.Change) bool { return all[len(all)-1].Time.Before(cutoff) })
}

// add files a row under its device, or else under its own path. Overrides of checks go under the root.
func (f *Finder) add(row *store.AuditRow) {
	path, err := model.ParsePath(row.Path)
	if err != nil || path.IsRoot() {
		return
	}
	c, there := f.Tree.Lookup(path)
	device, ofDevice := f.deviceOf(path)
	change := message.Change{Time: row.Time.Std().UTC(), By: row.Who, Path: row.Path, Names: strings.Fields(row.Name)}

	switch operation := row.Operation; {
	case operation == controller.OpRemove.String():
		change.Action = removed
		delete(f.changes, path)
	case operation == controller.OpMove.String(), !there:
		delete(f.changes, path)
		return
	case operation == controller.OpCreate.String(): // what was done to an earlier one at the path is not its past
		change.Action = created
		delete(f.changes, path)
	case operation == controller.OpCall.String() && ofDevice && isCommand(c.Schema, row.Name):
		change.Action = called
	case operation != controller.OpSet.String():
		return
	case c.Schema.VariableIndex(row.Name) >= 0:
		change.Action = set
	default:
		change.Action = changed
		for _, setting := range c.Schema.Settings {
			if row.Name == "" && strings.Contains(" "+row.What, " "+setting.Name+"=") {
				change.Names = append(change.Names, setting.Name)
			}
		}
	}

	if ofDevice {
		path = device.Path
	} else if there && c.Schema.Kind == access.KindOverride {
		path = model.Root
	}
	earlier := f.changes[path]
	f.changes[path] = append(earlier[max(len(earlier)-maxRetained, 0):], change)
}

func isCommand(s *model.Schema, function string) bool {
	i := s.FunctionIndex(function)
	return i >= 0 && s.Functions[i].Right > model.RightView
}

// related returns the changes that may explain an event of an alert: those of its device, of that
// device's parent, of its definition and of the overrides of its check, and the removal of any of these.
// Those that were fetched replace what the audit log has about mounted contexts.
func (f *Finder) related(a *message.Alert, event string, fetched []message.Change) (all []message.Change) {
	subject, _ := model.ParsePath(a.Path) // this node wrote both
	definition, _ := model.ParsePath(a.Definition)
	device, _ := f.deviceOf(subject)
	places := map[model.Path]bool{definition: true, cmp.Or(device.Path, subject): true}
	if !device.Path.IsRoot() {
		parent, _ := device.SettingNamed(devices.SettingParent).Ref()
		places[parent.Path] = true
	}
	delete(places, model.Root)

	for path := range places {
		all = append(all, f.changes[path]...)
		for above := path.Parent(); event == message.EventWithdrawn && !above.IsRoot(); above = above.Parent() {
			all = append(all, slices.DeleteFunc(slices.Clone(f.changes[above]), func(c message.Change) bool { return c.Action != removed })...)
		}
	}
	for _, c := range f.changes[model.Root] {
		if f.overrides(c.Path, a.Labels["check"], subject) {
			all = append(all, c)
		}
	}

	if len(fetched) > 0 {
		all = append(slices.DeleteFunc(all, f.isMounted), fetched...)
	}

	from, until := a.Start().Add(-lookBack), a.Since
	switch {
	case message.IsEnd(event):
		from, until = slices.MaxFunc([]time.Time{a.Since, a.End().Add(-lookBack)}, time.Time.Compare), a.Ended
	case a.Was != "": // it has just got worse
		from, until = f.Now().Add(-lookBack), f.Now()
	}
	until = until.Add(time.Second) // a command is recorded after it has had its effect
	all = slices.DeleteFunc(all, func(c message.Change) bool { return c.Time.Before(from) || c.Time.After(until) })
	slices.SortFunc(all, func(a, b message.Change) int { return cmp.Or(a.Time.Compare(b.Time), cmp.Compare(a.Path, b.Path)) })
	return slices.CompactFunc(all, func(a, b message.Change) bool {
		isSameEdit := a.Action == b.Action && slices.Equal(a.Names, b.Names)
		return a.Time.Equal(b.Time) && a.Path == b.Path && isSameEdit
	})
}

func (f *Finder) isMounted(c message.Change) bool {
	path, _ := model.ParsePath(c.Path) // this node wrote it
	return !f.Subjects.PointOf(path).IsRoot()
}

// overrides reports whether the override at a path applies to a check of a subject.
func (f *Finder) overrides(at, check string, subject model.Path) bool {
	path, _ := model.ParsePath(at) // add has parsed it
	c, there := f.Tree.Lookup(path)
	about := f.Subjects.Of(path)
	if !there || about == nil || c.SettingNamed("check").Text() != check {
		return false
	}
	device, _ := f.deviceOf(subject)
	return slices.ContainsFunc(about.Patterns, func(p model.Pattern) bool { return p.Matches(subject) || p.Matches(device.Path) })
}

// visible returns the changes that a reader may see, without the names that are hidden from them.
func (f *Finder) visible(all []message.Change, r Reader) (shown []message.Change) {
	for _, change := range all {
		entity := access.Entity{}
		entity.Path, _ = model.ParsePath(change.Path) // add has parsed it
		c, there := f.Tree.Lookup(entity.Path)
		if there {
			entity.Kind = c.Schema.Kind
		}

		// The owner of a mounted context may not share its changes. What only the audit log has of
		// those is for the readers of that log.
		isAuditOnly := f.isMounted(change) && !change.Shared
		if !r.sees(entity) || isAuditOnly && !r.Decider.Covers(r.Who, model.Everything, model.RightAdminister) {
			continue
		}

		hadNames := len(change.Names) > 0
		change.Names = slices.DeleteFunc(slices.Clone(change.Names), func(name string) bool {
			entry := entity
			entry.Sort, entry.Name = entrySorts[change.Action], name
			return !there || !r.sees(entry)
		})
		if len(change.Names) > 0 || !hadNames {
			shown = append(shown, change)
		}
	}
	return shown
}

var entrySorts = map[string]model.EntrySort{changed: model.EntrySetting, set: model.EntryVariable, called: model.EntryFunction}

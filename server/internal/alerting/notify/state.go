package notify

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/alerting/notify/paging"
)

// load restores the queue and what the routes have sent, and compares that with the open alerts.
func (d *dispatcher) load(ctx context.Context, open []alerts.Change) error {
	d.changed.Store(false)
	d.reconcile(ctx, false)
	err := d.cfg.Store.Records(ctx, space, "", func(key string, value []byte) error {
		if err := d.restore(key, value); err != nil {
			d.cfg.Log.Error("a damaged notification record is dropped", "key", key, "error", err)
			d.queue.journal[key] = nil
		}
		return nil
	})
	if err != nil {
		return err
	}
	d.apply(open)
	d.closeMissing(d.cfg.Now())
	return nil
}

func (d *dispatcher) restore(key string, value []byte) error {
	q := d.queue
	if rest, is := strings.CutPrefix(key, trackedPrefix); is {
		id := rest[:max(strings.LastIndexByte(rest, '/'), 0)]
		return d.restoreRoute(id, key, value, (*paging.Tracker).Restore)
	}
	if rest, is := strings.CutPrefix(key, gatheredPrefix); is {
		id, _, _ := strings.Cut(rest, " ")
		return d.restoreRoute(id, key, value, (*paging.Tracker).RestoreGathered)
	}
	if id, is := strings.CutPrefix(key, maskedPrefix); is {
		return d.restoreSources(id, value)
	}
	if author, is := strings.CutPrefix(key, authorPrefix); is {
		d.lastRights.put(author, value)
		return nil
	}
	if id, is := strings.CutPrefix(key, standbyPrefix); is {
		return d.restoreWatch(id, value)
	}
	if ours, err := q.restoreLane(key, value); ours {
		return err
	}
	_, number, _ := strings.Cut(key, "/")
	sequence, err := strconv.ParseUint(number, 16, 64)
	if err != nil {
		return err
	}
	q.sequence = max(q.sequence, sequence)
	if strings.HasPrefix(key, logPrefix) {
		q.log = append(q.log, logged{key, len(value)})
		q.logBytes = q.logBytes + len(value)
		return nil
	}
	waiting := &delivery{}
	if err := json.Unmarshal(value, waiting); err != nil {
		return err
	}
	if len(waiting.Alerts) == 0 {
		return errors.New("the notification has no alerts")
	}
	q.restore(key, waiting, len(value))
	return nil
}

// restoreRoute passes a record to the tracker of a route, or deletes it if there is none.
func (d *dispatcher) restoreRoute(id, key string, value []byte, restore func(*paging.Tracker, []byte) error) error {
	if r := d.routes[id]; r != nil && r.tracker != nil {
		return restore(r.tracker, value)
	}
	d.queue.journal[key] = nil
	return nil
}

// journalRoute passes what has changed in a route's tracker to the journal.
func (d *dispatcher) journalRoute(id string, r *activeRoute) {
	for alert, record := range r.tracker.Changes() {
		d.queue.journal[trackedPrefix+id+"/"+alert] = record
	}
	for name, record := range r.tracker.GatheredChanges() {
		d.queue.journal[gatheredPrefix+id+" "+name] = record
	}
}

// save commits what has changed, and writes outcomes to the alerts' timelines. After a failure the
// journal keeps the changes for the next try.
func (d *dispatcher) save(ctx context.Context, now time.Time) {
	for id, r := range d.routes {
		if r.tracker != nil {
			d.journalRoute(id, r)
		}
	}
	if len(d.queue.journal) == 0 && len(d.notes) == 0 {
		return
	}
	// A stop must not interrupt it: what is not saved is sent again after the start.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), saveTimeout)
	defer cancel()
	if err := d.queue.journal.save(ctx, d.cfg.Commits.Do); err != nil {
		if d.saveAt.IsZero() {
			d.cfg.Log.Warn("the notification queue cannot be saved; it continues in memory", "error", err)
		}
		d.saveAt = now.Add(saveTimeout)
	} else {
		d.saveAt = time.Time{}
	}
	for _, owner := range slices.Collect(maps.Keys(d.notes)) {
		for some := range slices.Chunk(d.notes[owner], 1000) {
			if err := d.cfg.Alerts.Note(ctx, owner, some...); err != nil {
				d.cfg.Log.Warn("deliveries could not be added to the timelines of their alerts; the channel's log has them", "error", err)
				break
			}
		}
	}
	clear(d.notes)
}

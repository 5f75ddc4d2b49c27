package archive

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"maps"
	"slices"
	"strings"

	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/disk"
	"banyan/server/internal/timeseries/history/archive/ship"
)

// member adapts an Archive to the interfaces ship.File and ship.Series.
type member struct{ *Archive }

// Write implements ship.File.
func (m member) Write(ctx context.Context, change func(context.Context, ship.SQL) error) error {
	return m.withDisk(ctx, true, func() error {
		return m.write(ctx, m.db, func(ctx context.Context, tx *disk.Tx) error { return change(ctx, tx) })
	})
}

// Read implements ship.File.
func (m member) Read(ctx context.Context, work func(ship.SQL) error) error {
	return m.withReader(ctx, func(db *disk.DB) error { return work(db.SQL) })
}

// Identity implements ship.Series.
func (member) Identity(text string) [16]byte {
	key, _ := disk.ParseKey(text) // a damaged key has no points to send
	return key.Identity()
}

// locate parses a key, and gives it the path that its context has now.
func (m member) locate(text string) (Key, error) {
	key, err := disk.ParseKey(text)
	return m.withCurrentPath(key), err
}

// withCurrentPath returns the key of an own variable with the path that its context has now.
func (a *Archive) withCurrentPath(key Key) Key {
	if paths := a.cfg.Tree.ByID(key.Context); key.Via == "" && len(paths) > 0 && !slices.Contains(paths, key.Path) {
		key.Path = paths[0]
	}
	return key
}

// FollowMoves updates the keys of series whose contexts were moved. A follower needs this call,
// because it has no recorder that would do so.
func (a *Archive) FollowMoves() {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, s := range slices.Collect(maps.Values(a.series)) {
		if key := a.withCurrentPath(s.key.unpack()); key != s.key.unpack() {
			a.rekey(s, key)
		}
	}
}

// Store implements ship.Series. A leader inserts all points instead of appending them, since they
// lie before the end of its series.
func (m member) Store(ctx context.Context, parts []ship.Part, current bool) (err error) {
	for len(parts) > 0 && err == nil {
		// Take consecutive parts of the same kind together, so that the order is preserved.
		var appended, inserted []Addition
		for isInsert := parts[0].Inserted; len(parts) > 0 && parts[0].Inserted == isInsert; parts = parts[1:] {
			key, err := m.locate(parts[0].Key)
			add := Addition{Key: &key, Points: convert[Point](parts[0].Points), Through: parts[0].Through, Corrections: parts[0].Corrections, Units: parts[0].Units}
			if err == nil && isInsert && current {
				err = m.preferLeader(ctx, &add)
			}
			appendsFromOldRun := !isInsert && !current
			if err == nil && appendsFromOldRun && add.Through != 0 {
				var tail Tail
				if tail, err = m.Tail(ctx, key); tail.Through >= add.Through {
					add.Through = 0
				}
			}
			switch {
			case err != nil:
				return err
			case isInsert:
				inserted = append(inserted, add)
				continue
			case m.cfg.Role == ship.Leader:
				points := slices.DeleteFunc(add.Points, func(p Point) bool { return p.Code == codec.MarkUnit })
				inserted = append(inserted, Addition{Key: &key, Points: points})
				add.Points = nil
			}
			if len(add.Points) > 0 || add.Through != 0 {
				appended = append(appended, add)
			}
		}
		if _, err = m.insertLocally(ctx, inserted); err == nil && len(appended) > 0 {
			err = m.Append(ctx, appended)
		}
	}
	return err
}

// AcceptCursors implements ship.Series. It uses the log or the table, as the leader did.
func (m member) AcceptCursors(ctx context.Context, shipped []ship.Cursor) (err error) {
	for len(shipped) > 0 && err == nil {
		first := shipped[0]
		var cursors []Cursor
		for ; len(shipped) > 0 && shipped[0].Sink == first.Sink && shipped[0].Logged == first.Logged; shipped = shipped[1:] {
			if c := shipped[0]; len(c.Identity) == len(Identity{}) {
				cursors = append(cursors, Cursor{Identity: Identity(c.Identity), Time: c.Time})
			}
		}

		if first.Logged {
			err = m.logCursors(ctx, first.Sink, cursors)
		} else {
			err = m.putCursors(ctx, first.Sink, cursors, putOptions{})
		}
	}
	return err
}

// MergeCursorLog implements ship.Series.
func (m member) MergeCursorLog(ctx context.Context) error { return m.mergeCursorLog(ctx) }

// Covers implements ship.Series. The context may have been moved or replaced meanwhile.
func (member) Covers(d *ship.Deletion, text string) bool {
	if d.Below != "" {
		return strings.HasPrefix(text, d.Below+"/")
	}
	deleted, err := disk.ParseKey(d.Key)
	key, failure := disk.ParseKey(text)
	if other, ok := key.Retyped(); ok && other.Type == deleted.Type {
		key = other
	}
	if err != nil || failure != nil || key.Via != deleted.Via {
		return false
	}
	return key.Identity() == deleted.Identity() || key.Place() == deleted.Place()
}

// Delete implements ship.Series. In a deleted subtree a series is erased entirely, unless it has
// points from d.Until on.
func (m member) Delete(ctx context.Context, d *ship.Deletion) (err error) {
	if d.IsErasure() {
		return m.applyErasure(ctx, d)
	}
	keys := []string{d.Key}
	if d.Below != "" {
		keys, err = m.Keys(ctx, d.Below+"/", d.Below+"0") // '0' follows '/'
	}
	for i := 0; i < len(keys) && err == nil; i++ {
		key, parseErr := disk.ParseKey(keys[i])
		s := disk.Series{Last: d.Until}
		if parseErr == nil && d.Below != "" {
			err = m.writeStored(ctx, []Key{key}, func(ctx context.Context, tx *disk.Tx) (err error) {
				if s, err = tx.DB.FindSeries(ctx, tx, key); err != nil || s.ID == 0 || s.Last >= d.Until {
					return err
				}
				return tx.Erase(ctx, &s)
			})
		}
		if parseErr == nil && err == nil && s.Last >= d.Until {
			_, err = m.deleteRange(ctx, key, d.From, d.Until)
		}
	}
	if d.Below != "" {
		m.segments.cleanUpDue.Store(true)
	}
	return err
}

// writeStored stores the buffers of some series, and then runs a transaction.
func (m member) writeStored(ctx context.Context, keys []Key, change func(context.Context, *disk.Tx) error) error {
	return m.withDisk(ctx, true, func() error {
		if err := m.storeBuffers(ctx, keys...); err != nil {
			return err
		}
		return m.write(ctx, m.db, change)
	})
}

// Keys implements ship.Series.
func (m member) Keys(ctx context.Context, from, until string) (keys []string, err error) {
	m.mu.Lock()
	inMemory := slices.Collect(maps.Values(m.series))
	m.mu.Unlock()
	for batch := range slices.Chunk(inMemory, 4096) {
		m.mu.Lock()
		for _, s := range batch {
			if text := s.key.unpack().Text(); text >= from && text < until {
				keys = append(keys, text)
			}
		}
		m.mu.Unlock()
	}
	err = m.withReader(ctx, func(db *disk.DB) error { // second, since a series leaves memory once it has a row
		if db == nil {
			return nil
		}
		var text string
		return disk.EachRow(ctx, db.SQL, "SELECT key FROM series WHERE key >= ? AND key < ?", []any{from, until}, []any{&text}, func() error {
			keys = append(keys, text)
			return nil
		})
	})
	slices.Sort(keys)
	return slices.Compact(keys), err
}

// Scan implements ship.Series.
func (m member) Scan(ctx context.Context, part *ship.Swept, from, until int64, limit int) (next int64, err error) {
	key, err := disk.ParseKey(part.Key)
	var v disk.View
	if err == nil {
		err = m.withViews(ctx, []Key{key}, func(views []disk.View) error {
			v = views[0]
			if err := v.Load(ctx, nil, from); err != nil {
				return err
			}
			v.Newest, part.Through = Point{}, v.Through
			for _, span := range v.Spans {
				part.Units = codec.AppendText(binary.AppendUvarint(part.Units, uint64(span.Time)), span.Unit)
			}
			var points []Point
			err := v.Scan(ctx, from, until, func(p Point) bool {
				if limit <= 0 && len(points) > 0 {
					next = p.Time
				} else if p.Time >= from {
					points = append(points, p)
					limit -= p.Cost()
				}
				return next == 0
			})
			add := (&Addition{Key: &key, Points: points}).widened()
			part.Key = add.Key.Text()
			part.Points = convert[ship.Point](add.Points)
			if err == nil {
				part.Corrections, err = v.Corrections(ctx, from, cmp.Or(next, until))
			}
			return err
		})
	}

	finished := err == nil && next == 0
	if finished && v.Expired > 0 && part.From <= v.Expired {
		var c Coarse
		c, err = m.storedRollups(ctx, key)
		part.Days = c.Days
		part.Hours = c.Hours
		part.Expired = v.Expired
		part.HoursFrom = c.HoursFrom
		part.KeptFrom = c.KeptFrom
	}
	if errors.Is(err, codec.ErrDamaged) {
		m.cfg.Log.Error("a damaged block of history cannot be copied to another member", "variable", key.Address)
		return 0, nil
	}
	return next, err
}

// Merge implements ship.Series.
func (m member) Merge(ctx context.Context, parts []ship.Swept, covered int64) (err error) {
	keys := make([]Key, len(parts))
	for i := range keys {
		if keys[i], err = m.locate(parts[i].Key); err != nil {
			return err
		}
	}
	err = m.writeStored(ctx, keys, func(ctx context.Context, tx *disk.Tx) (err error) {
		for i := 0; i < len(parts) && err == nil; i++ {
			// The merge takes a damaged block out of the table.
			for err = m.mergeSwept(ctx, tx, keys[i], &parts[i], covered); errors.Is(err, codec.ErrDamaged); err = m.mergeSwept(ctx, tx, keys[i], &parts[i], covered) {
				m.cfg.Log.Error("a damaged block of history was dropped", "variable", keys[i].Address)
			}
		}
		return err
	})
	for i := 0; i < len(parts) && err == nil; i++ {
		p := &parts[i]
		err = m.adoptRollups(ctx, keys[i], Coarse{Days: p.Days, Hours: p.Hours, Expired: p.Expired, HoursFrom: p.HoursFrom, KeptFrom: p.KeptFrom})
		m.noteChanged(keys[i])
		if err == nil && len(p.Corrections) > 0 {
			err = m.withDisk(ctx, true, func() error { return m.reloadCorrectedLast(ctx, keys[i], p.Corrections) })
		}
	}
	return err
}

// mergeSwept merges another member's part of a series into the stored series.
func (m member) mergeSwept(ctx context.Context, tx *disk.Tx, key Key, part *ship.Swept, covered int64) error {
	before, err := tx.DB.FindSeries(ctx, tx, key)
	fresh, through := part.Points, part.Through
	if n := len(fresh); err == nil && n > 0 && fresh[0].Time <= before.Last {
		var own []ship.Point
		var obsolete []int64
		err = tx.DB.EachPoint(ctx, &before, key.Type, fresh[0].Time-Hour, fresh[n-1].Time+1, func(p Point) { own = append(own, ship.Point(p)) })
		isGap := func(p ship.Point) bool { return Point(p).IsGap() }
		isRemoved := func(p ship.Point) bool {
			inSweptRange := p.Time > max(part.Points[0].Time, part.Expired) && p.Time < covered
			return inSweptRange && !isGap(p) && Point(p).Silent()
		}
		if fresh, obsolete = ship.Reconcile(own, fresh, GapStopped, isGap, isRemoved); err == nil && len(obsolete) > 0 {
			err = tx.DropPoints(ctx, key, obsolete)
		}
	}
	if through <= before.Through {
		through = 0
	}
	if err != nil {
		return err
	}

	added, err := tx.Merge(ctx, key, convert[Point](fresh), through)
	if err == nil {
		err = tx.Correct(ctx, key, convert[Point](part.Points), part.Corrections)
	}
	if err == nil && (part.Units != nil || part.Expired != 0) {
		err = adoptRow(ctx, tx, key, part, len(fresh) > 0)
	}
	isOwner := m.cfg.Role == ship.Leader && !key.IsCopy()
	if err == nil && added > 0 && isOwner {
		err = tx.Revise(ctx, key, fresh[0].Time, fresh[len(fresh)-1].Time+1, false)
	}
	return err
}

// adoptRow takes over another member's units and expiry time of a series.
func adoptRow(ctx context.Context, tx *disk.Tx, key Key, part *ship.Swept, hasNewPoints bool) error {
	// The list of units only grows, so the longer one is the newer.
	const update = "UPDATE series SET units = iif(coalesce(length(units), 0) < length(?1), ?1, units) WHERE identity = ?2 RETURNING id"
	var id int64
	identity := key.Identity()
	err := disk.EachRow(ctx, tx, update, []any{part.Units, identity[:]}, []any{&id}, func() error { return nil })
	if err != nil || Numeric(key.Type) || !hasNewPoints { // rollups bring their own expiry
		return err
	}
	return tx.NoteExpired(ctx, id, part.Expired)
}

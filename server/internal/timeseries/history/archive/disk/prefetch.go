package disk

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"slices"
)

// minPrefetched is how many unknown series make it worth looking them up together.
const minPrefetched = 8

// Prefetch caches the rows of some views with two statements, instead of one or two for each view.
// Series that were moved, or that may inherit a row, are left to FindSeries.
func (d *DB) Prefetch(ctx context.Context, views []View) error {
	var keys []*Key
	for i := range views {
		if _, cached := d.cache[views[i].Asked]; !cached {
			keys = append(keys, &views[i].Asked)
		}
	}
	if len(keys) < minPrefetched {
		return nil
	}
	if len(d.cache)+len(keys) > maxCached {
		clear(d.cache)
	}

	keys, err := d.cacheStored(ctx, keys)
	if err != nil || len(keys) == 0 {
		return err
	}
	return d.cacheAbsent(ctx, keys)
}

// cacheStored caches the rows that match the keys, and returns the keys that have no row of their own.
func (d *DB) cacheStored(ctx context.Context, keys []*Key) ([]*Key, error) {
	query := "SELECT " + d.tables.columns + `, n FROM (SELECT key AS n, value FROM json_each(?))
		CROSS JOIN ` + d.tables.joined + " WHERE identity = unhex(value)"
	identities := jsonList(keys, func(k *Key) string {
		identity := k.Identity()
		return hex.EncodeToString(identity[:])
	})

	var s Series
	var n int
	err := EachRow(ctx, d.SQL, query, []any{identities}, append(s.Columns(), &n), func() error {
		if s.key == keys[n].Text() {
			s.key = ""
			d.cache[*keys[n]] = s
		}
		keys[n] = nil
		return nil
	})
	return slices.DeleteFunc(keys, func(k *Key) bool { return k == nil }), err
}

// cacheAbsent caches the absence of a row for each key that has no row to inherit either.
func (d *DB) cacheAbsent(ctx context.Context, keys []*Key) error {
	const query = `SELECT place.key FROM json_each(?) AS place
		WHERE EXISTS (SELECT 1 FROM series WHERE series.key >= place.value AND series.key < place.value || '!')`
	var n int
	err := EachRow(ctx, d.SQL, query, []any{jsonList(keys, (*Key).placeOfAnyType)}, []any{&n}, func() error {
		keys[n] = nil
		return nil
	})
	if err != nil {
		return err
	}

	for _, key := range keys {
		if key != nil {
			d.cache[*key] = Series{}
		}
	}
	return nil
}

func jsonList(keys []*Key, text func(*Key) string) string {
	texts := make([]string, len(keys))
	for i, key := range keys {
		texts[i] = text(key)
	}
	list, _ := json.Marshal(texts) // strings cannot fail
	return string(list)
}

package receiver

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"unicode"

	"banyan/internal/text/clip"
	"banyan/model"
	"banyan/server/internal/timeseries/history"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/history/archive/runs"
	"banyan/server/internal/timeseries/receiver/wire"
	"banyan/store"
	"banyan/tree"
)

// perCommit is how many series are created or removed in one commit.
const perCommit = 2000

// index holds the series of one receiver. It is rebuilt from the tree, which is its only storage.
type index struct {
	cfg *Config

	mu                sync.Mutex           // guards the fields below, and orders the samples of a series
	series            map[wire.Key]*series // nil until it is read from the tree
	samples, rejected int64
	detail            string
	holes             []runs.Hole // of history, when the ends of the series were read
	limit
	identities
	targets
	streams
	scratch scratch
}

// series is the state of one stored series. Its times are Unix milliseconds.
type series struct {
	key    archive.Key
	slot   tree.Slot
	unit   string
	tail   archive.Tail
	last   lastPoint
	seen   int64        // the later of the newest sample and its arrival
	latest model.Sample // as it was published
	active bool         // it has not ended
	listed bool         // targets has noted it as stale
	// legacy is set if an older release created its context, which lacks the labels as sent.
	legacy bool
	identity
}

// load reads the series from the tree, unless that was done.
func (x *index) load(ctx context.Context, receiver *tree.Context) error {
	if x.series != nil {
		return nil
	}
	contexts, _ := x.cfg.Tree.Snapshot(receiver.Path)
	all := map[wire.Key]*series{}
	for i := range contexts {
		c := &contexts[i]
		if c.Schema.Kind != archive.KindReceived {
			continue
		}
		var labels []wire.Label
		for name, value := range history.SeriesLabels(c) {
			labels = append(labels, wire.Label{Name: name, Value: value})
			x.respelled = x.respelled || name == wire.LabelSentAs
		}
		key, err := wire.ExactKeyOf(history.MetricName(c.Schema), labels)
		if err == nil {
			all[key], err = x.seriesOf(ctx, c)
		}
		if err != nil {
			return err
		}
	}
	x.series, x.active = all, 0
	x.markTwins(contexts)
	for _, s := range all {
		x.setActive(s, s.tail.Open && s.tail.Through > x.cfg.Now().UnixMilli())
	}
	return nil
}

func (x *index) seriesOf(ctx context.Context, c *tree.Context) (s *series, err error) {
	s = &series{key: archive.KeyOf(c, &c.Schema.Variables[0]), slot: c.Slots.First, latest: model.Sample{Quality: model.QualityStale}}
	s.unit = c.Schema.Variables[0].Unit
	s.legacy = c.Schema.SettingIndex(history.SettingSent) < 0
	s.tail, err = x.cfg.Archive.Tail(ctx, s.key)
	s.seen = cmp.Or(s.tail.Time, x.cfg.Now().UnixMilli())
	s.deltaSender = uint64(c.SettingNamed(settingDeltas).Int64())
	s.standard = history.StandardName(c.Schema)
	if now := x.cfg.Now().UnixMilli(); s.tail.Through > now {
		s.process = x.processes.restore(c.SettingNamed(settingSender).Text(), s.tail.Time, now)
	}
	return s, err
}

// create makes contexts for new series, which are given with their units.
func (x *index) create(ctx context.Context, receiver *tree.Context, units map[wire.Key]string) error {
	for keys := range slices.Chunk(slices.Sorted(maps.Keys(units)), perCommit) {
		changes, paths, err := x.creations(receiver.Path, keys, units)
		if err == nil {
			err = x.commit(ctx, receiver, changes)
		}
		for i := 0; err == nil && i < len(keys); i++ {
			if c, exists := x.cfg.Tree.Lookup(paths[i]); exists {
				x.series[keys[i]], err = x.seriesOf(ctx, &c)
			}
		}
		if err != nil {
			x.series = nil // the commit may have been made
			return err
		}
	}
	return nil
}

// creations returns the changes that create the contexts of some new series, and their paths.
func (x *index) creations(below model.Path, keys []wire.Key, units map[wire.Key]string) (changes []store.Change, paths []model.Path, err error) {
	schemas, taken := schemas{}, map[model.Path]bool{}
	for _, key := range keys {
		_, sent := key.Split()
		_, labels := key.AsVariable().Split()
		shape := shapeOf(key, units[key], x.metadataOf(key))
		shape.deltas = x.batchDeltas[key] != 0
		if changes, err = schemas.put(changes, shape); err != nil {
			return nil, nil, err
		}
		settings := []store.Setting{labelsSetting(history.SettingLabels, labels)}
		if !maps.Equal(sent, labels) {
			settings = append(settings, labelsSetting(history.SettingSent, sent))
		}
		if id := x.namings[key].Sender(); shape.standard != "" && id.Service != 0 {
			settings = append(settings, store.Setting{Name: settingSender, Value: model.String(fmt.Sprintf(senderFormat, id.Service, id.Labels, id.Process))})
		}
		if shape.deltas {
			settings = append(settings, deltasSetting(x.batchDeltas[key]))
		}
		if old := x.legacySeries(key); old != nil { // it continues, with its history
			x.setActive(old, false)
			delete(x.series, key.AsVariable())
			target := store.ByID(old.key.Context)
			paths = append(paths, old.key.Path)
			changes = append(changes, store.Rebind{Target: target, Schema: schemas[shape].Hash}, store.Set{Target: target, Settings: settings})
			continue
		}
		path, label, err := x.choosePath(below, key, taken)
		if err != nil {
			return nil, nil, err
		}
		taken[path] = true
		paths = append(paths, path)
		changes = append(changes, store.Create{ID: x.cfg.Commits.NewID(), Path: path, Label: label, Schema: schemas[shape].Hash, Settings: settings})
	}
	return changes, paths, nil
}

// choosePath returns the path and the title of a new series. It prefers the path that the series
// would have without standard names, because programs may subscribe to that path.
func (x *index) choosePath(below model.Path, key wire.Key, taken map[model.Path]bool) (path model.Path, title string, err error) {
	name, labels := key.AsVariable().Split()
	own, title := segmentAndTitle(key, labels)
	segments := []string{own, own + "-2"} // the first may belong to a series that continues under another key
	if twins := x.namings[key].Twins(key); twins != nil && x.namings[key].Metric() != nil {
		_, labels = twins[0].AsVariable().Split()
		usual, _ := segmentAndTitle(twins[0], labels)
		segments = slices.Insert(segments, 0, usual)
	}

	for _, segment := range segments {
		if path, err = model.ParsePath(below.String() + "/" + name + "/" + segment); err != nil {
			break
		}
		if _, exists := x.cfg.Tree.Lookup(path); !exists && !taken[path] {
			break
		}
	}
	return path, title, err
}

func labelsSetting(name string, labels map[string]string) store.Setting {
	encoded, _ := json.Marshal(labels) // texts always encode
	return store.Setting{Name: name, Value: model.String(string(encoded))}
}

func (x *index) commit(ctx context.Context, receiver *tree.Context, changes []store.Change) error {
	_, err := x.cfg.Commits.Do(ctx, store.Commit{Class: store.ClassSettings, Changes: changes, Conditions: []store.Condition{{Target: store.ByID(receiver.ID)}}})
	return err
}

// segmentAndTitle returns the path segment of a series, made of its label values and a hash, and
// its title.
func segmentAndTitle(key wire.Key, labels map[string]string) (segment, title string) {
	var values, pairs []string
	for _, name := range slices.Sorted(maps.Keys(labels)) {
		pairs = append(pairs, name+"="+labels[name])
		values = append(values, strings.FieldsFunc(labels[name], func(r rune) bool { return model.CheckSegment("x"+string(r)) != nil })...)
	}
	text := strings.Join(values, "-")
	sum := sha256.Sum256([]byte(key))
	return strings.TrimLeft(fmt.Sprintf("%.60s-%x", text, sum[:8]), "-."), printable(strings.Join(pairs, ", "), store.MaxLabelBytes)
}

func printable(text string, size int) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' '
		}
		return r
	}, clip.Prefix(text, size))
}

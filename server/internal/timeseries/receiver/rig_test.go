package receiver

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"banyan/model"
	"banyan/proto"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/timeseries/history"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/receiver/wire"
	"banyan/tree"

	"github.com/hashicorp/go-hclog"
	"github.com/klauspost/compress/snappy"
	"github.com/prometheus/prometheus/prompb"
)

// storeRig is a receiver with a real archive, whose series exist from the start.
type storeRig struct {
	*index
	receiver tree.Context
	zero     int64
	options  wire.Options
	diskFull atomic.Bool
}

func newStoreRig(t testing.TB, labels map[string]string, metrics ...string) *storeRig {
	r, live := &storeRig{zero: time.Now().UnixMilli()}, tree.New(tree.Config{FirstChange: 1})
	puts := []tree.Put{{ID: model.ContextID{Number: 1}, Path: model.MustPath("/metrics/default"), Schema: &schema}}
	for i, metric := range metrics {
		of, _ := proto.NewSchema(shape{metric: metric, deltas: metric == "a"}.schema())
		settings := make([]model.Value, len(of.Settings))
		settings[of.SettingIndex(history.SettingLabels)] = labelsSetting("", labels).Value
		if at := of.SettingIndex(settingDeltas); at >= 0 {
			settings[at] = deltasSetting(senderWithoutAttributes()).Value
		}
		puts = append(puts, tree.Put{ID: model.ContextID{Number: uint64(i + 2)}, Path: model.MustPath("/metrics/default/" + metric + "/a"), Schema: of, Settings: settings})
	}
	live.Apply(puts, nil)
	r.receiver, _ = live.Lookup(puts[0].Path)

	env, rule := controller.Env{Tree: live, Now: time.Now, Log: hclog.NewNullLogger(), Commits: &controller.Commits{}}, &archive.Rule{}
	writable := func() error {
		if r.diskFull.Load() {
			return model.Errorf(model.KindUnavailable, "the disk is full")
		}
		return nil
	}
	stored := archive.New(archive.Config{File: filepath.Join(t.TempDir(), "history.db"), Tree: live, Now: time.Now, Log: env.Log, Writable: writable},
		&archive.Settings{MaxBytes: 1e10, MaxSeries: 1e6, MaxRate: 1e6, RuleOf: func(archive.Key) *archive.Rule { return rule }, Reaches: func(model.Path) bool { return false }})
	var running sync.WaitGroup
	running.Go(func() { _ = stored.Run(t.Context()) })
	t.Cleanup(running.Wait)
	r.index = &index{cfg: &Config{Env: env, Archive: stored}}
	return r
}

func senderWithoutAttributes() uint64 {
	batch, _ := wire.DecodeOTLP([]byte(`{"resourceMetrics": [{"scopeMetrics": [{}]}]}`), true)
	return slices.Collect(maps.Keys(batch.Senders))[0]
}

func BenchmarkPlainRemoteWrite(b *testing.B) {
	var names []string
	var request prompb.WriteRequest
	for i := range 2000 {
		names = append(names, fmt.Sprint("metric_", i))
		request.Timeseries = append(request.Timeseries, prompb.TimeSeries{
			Labels: []prompb.Label{{Name: "__name__", Value: names[i]}, {Name: "instance", Value: "a"}}, Samples: []prompb.Sample{{Value: 1}},
		})
	}
	encoded, _ := request.Marshal()
	r, known, body := newStoreRig(b, map[string]string{"instance": "a"}, names...), &wire.Known{}, snappy.Encode(nil, encoded)

	for at := r.zero; b.Loop(); at++ {
		batch, _ := known.DecodeRemoteWrite(body, wire.Options{})
		for i := range batch.Series {
			batch.Series[i].Samples[0].Time = at
		}
		if err := r.ingest(b.Context(), &r.receiver, batch); err != nil || batch.Rejected > 0 {
			b.Fatal(err, batch.Reason)
		}
	}
}

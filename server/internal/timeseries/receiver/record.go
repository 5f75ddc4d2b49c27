package receiver

import (
	"context"
	"slices"
	"strings"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/timeseries/receiver/wire"
	"banyan/tree"
)

// Open returns the receiver at a path, if the principal may push to it.
func (r *Receivers) Open(who access.Principal, path model.Path) (tree.Context, error) {
	const op = "push metrics"
	at := model.Address{Path: path}
	c, err := r.cfg.Router.Look(who, op, at)
	if err == nil {
		err = r.cfg.Router.Decide(who, access.Entity{Path: path, Kind: c.Schema.Kind}, model.RightOperate, true).Err(op, at)
	}
	if err == nil && (!controller.Own(&c) || c.Schema.Kind != kindReceiver) {
		err = model.Errorf(model.KindNotFound, "%s is not a %s of this node", path, kindReceiver)
	}
	return c, err
}

// Record stores a sample of each series, which is given by its labels with __name__. It is for
// recording rules: like polled values, the samples can be queried at once and reach the disk later.
func (r *Receivers) Record(ctx context.Context, c *tree.Context, at time.Time, series []map[string]string, values []float64, qualities []model.Quality) error {
	batch := wire.NewBatch(optionsOf(c))
	for i, labelSet := range series {
		var labels []wire.Label
		for name, value := range labelSet {
			if name != "__name__" {
				labels = append(labels, wire.Label{Name: name, Value: value})
			}
		}
		slices.SortFunc(labels, func(a, b wire.Label) int { return strings.Compare(a.Name, b.Name) })
		if key, folded, err := wire.KeysOf(labelSet["__name__"], labels); err != nil {
			batch.Reject(1, err.Error())
		} else {
			batch.HasFolded = batch.HasFolded || folded != nil
			batch.Series = append(batch.Series, wire.Series{Key: key, Folded: folded, Quality: qualities[i], Samples: []wire.Sample{{Time: at.UnixMilli(), Value: values[i]}}})
		}
	}
	err := r.indexOf(c).ingest(ctx, c, batch)
	if err == nil && batch.Rejected > 0 {
		err = model.Errorf(model.KindExhausted, "%d samples were rejected: %s", batch.Rejected, batch.Reason)
	}
	return err
}

// Known returns the labels, with __name__, of the series of a metric that a receiver has or has had.
func (r *Receivers) Known(ctx context.Context, c *tree.Context, metric string) (all []map[string]string, err error) {
	x := r.indexOf(c)
	x.mu.Lock()
	defer x.mu.Unlock()
	if err := x.prepare(ctx, c); err != nil {
		return nil, err
	}

	for key := range x.series {
		if !strings.HasPrefix(string(key), metric) {
			continue
		}
		if name, labels := key.Split(); name == metric {
			labels["__name__"] = name
			all = append(all, labels)
		}
	}
	return all, nil
}

package replication

import (
	"context"

	"banyan/model"
	"banyan/store/eventlog"
)

// withinQuota waits until a tenant has quota left, and trims a request to fit it. Ranges keep their
// newest numbers. What is left out is still missing afterwards, so it is delayed and not lost.
func (r *Copying) withinQuota(ctx context.Context, wanted []model.EventRange, size int) ([]model.EventRange, int, error) {
	if !r.ofTenant {
		return wanted, size, nil
	}
	quota, err := r.Links.Config.Quotas().AwaitEventQuota(ctx, r.Point.Path)
	if err != nil {
		return nil, 0, err
	}

	size = int(min(uint64(size), max(min(quota, 1<<20)<<10, minFetch))) // an event counts once for each KiB
	var cut []model.EventRange
	for _, m := range wanted {
		if quota == 0 {
			break
		}
		m.First = m.Last - min(m.Last-m.First, quota-1)
		cut = append(cut, m)
		quota = quota - (m.Last - m.First + 1)
	}
	return cut, size, nil
}

// countCopied counts fetched events against a tenant's quota.
func (r *Copying) countCopied(pieces []eventlog.Piece) {
	for i := 0; i < len(pieces) && r.ofTenant; i++ {
		r.Links.Config.Quotas().CountCopied(r.Point.Path, pieces[i].Events)
	}
}

// admitGap waits until a tenant has quota left for a gap event, and counts it. A probe could
// otherwise fill the log by reporting losses.
func (r *Copying) admitGap(ctx context.Context) error {
	if !r.ofTenant {
		return nil
	}
	_, err := r.Links.Config.Quotas().AwaitEventQuota(ctx, r.Point.Path)
	r.countCopied([]eventlog.Piece{{Events: make([]model.KeptEvent, 1)}})
	return err
}

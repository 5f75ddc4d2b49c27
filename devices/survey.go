package devices

import (
	"context"
	"net/netip"
)

// survey runs one Surveyor. Only ctx limits it, because its duration depends on how much it finds.
func (r *sweepRun) survey(ctx context.Context, d Surveyor, addresses []netip.Addr) {
	returned := r.await(ctx, func() {
		var found []Sighting
		err := r.recovering(d, func() (err error) {
			found, err = d.Survey(ctx, addresses, r.Hints[d.Schema().Kind], r.Timeout)
			return err
		})

		r.mu.Lock()
		defer r.mu.Unlock()
		for _, s := range found {
			r.add(d, s)
		}
		if ctx.Err() != nil {
			return
		}

		if err != nil {
			r.addProblem(d.Schema().Kind + ": " + errorText(err))
		}
		r.surveying--
		r.Progress(r.addressesDone(), len(r.swept.Found))
	})
	if !returned {
		r.Log.Warn("discovery survey did not end when it was cancelled", "kind", d.Schema().Kind)
	}
}

// addressesDone returns the number of addresses that every driver has finished. The caller holds mu.
func (r *sweepRun) addressesDone() int {
	if r.surveying > 0 {
		return 0
	}
	return r.swept.Done
}

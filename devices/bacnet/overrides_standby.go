package bacnet

import (
	"context"
	"time"

	"golang.org/x/sync/errgroup"

	"banyan/devices"
	"banyan/devices/bacnet/internal/client"
)

var _ devices.Obligated = (*device)(nil)

// StandBy ends overrides while the device is suspended. It sends nothing until one is due.
func (d *device) StandBy(ctx context.Context, publish devices.Publisher) error {
	d.locked(func() { d.suspended = true })
	out := publisher{publish, scopeStream}
	group, running := errgroup.WithContext(ctx)
	for job, step := range map[int]func(context.Context, publisher) time.Duration{jobOverrides: d.endOverrides, jobEvents: d.recordEvents} {
		group.Go(func() error {
			return repeat(running, d.wakeups[job], func() time.Duration { return step(client.As(running, jobClasses[job]), out) })
		})
	}
	err := group.Wait()

	d.mu.Lock()
	defer d.mu.Unlock()
	d.suspended = false
	for _, o := range d.objects {
		o.publishers[scopeStream], o.published = nil, published{}
	}
	if d.session != nil {
		d.session.polled = false // the next poll reads everything
	}
	return err
}

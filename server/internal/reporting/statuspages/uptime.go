package statuspages

import (
	"context"
	"sync"
	"time"

	"banyan/server/internal/reporting/reports/tally"

	"golang.org/x/sync/errgroup"
)

// Limits of reading history for visitors.
const (
	daysShown       = 90
	readers         = 2 // pages whose history is read at a time
	devicesAtOnce   = 8 // of one page
	maxWaitingReads = 256
	readTimeout     = 20 * time.Second
)

// day holds how long a service was in each state on one day. Any remaining time is before its
// history begins.
type day struct {
	date              time.Time
	up, down, unknown time.Duration
}

// uptimeRequest asks the background readers for the uptime of a page's services.
type uptimeRequest struct {
	visibleServices
	at   time.Time // in the page's zone
	keys map[string]bool

	done chan struct{}
	days map[string][]day // by key; to be read once done is closed
}

func newUptimeRequest(visible visibleServices, at time.Time) *uptimeRequest {
	q := &uptimeRequest{visibleServices: visible, at: at, keys: map[string]bool{}, done: make(chan struct{}), days: map[string][]day{}}
	for i := range visible.services {
		q.keys[visible.services[i].key()] = true
	}
	return q
}

func (q *uptimeRequest) isDone() bool {
	select {
	case <-q.done:
		return true
	default:
		return false
	}
}

// covers reports whether the request includes all of some services, in a time zone.
func (q *uptimeRequest) covers(visible visibleServices, zone *time.Location) bool {
	for i := range visible.services {
		if !q.keys[visible.services[i].key()] {
			return false
		}
	}
	return q.at.Location().String() == zone.String()
}

// runReads answers requests until ctx ends.
func (s *Service) runReads(ctx context.Context) error {
	var running sync.WaitGroup
	for range readers {
		running.Go(func() {
			for {
				select {
				case q := <-s.reads:
					s.readUptime(ctx, q)
				case <-ctx.Done():
					return
				}
			}
		})
	}
	running.Wait()
	return nil
}

func (s *Service) readUptime(ctx context.Context, q *uptimeRequest) {
	defer close(q.done)
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()

	periods := daysUntil(q.at)
	whole := tally.Period{From: periods[0].From, Until: q.at}
	timelines := make([][]tally.Timeline, len(q.services))
	var reading errgroup.Group
	reading.SetLimit(devicesAtOnce)
	for i, svc := range q.services {
		timelines[i] = make([]tally.Timeline, len(svc.devices)+svc.missing) // an empty one is unknown throughout
		for j := range svc.devices {
			reading.Go(func() error {
				timeline, err := s.cfg.Timeline(ctx, q.author, &svc.devices[j], whole)
				if err == nil {
					timelines[i][j] = timeline
				}
				return err
			})
		}
	}
	if err := reading.Wait(); err != nil {
		s.cfg.Log.Debug("the uptime of a service is unknown", "error", err)
	}

	for i := range q.services {
		all := tally.Timeline{{At: whole.From, State: tally.Absent}}
		for _, timeline := range timelines[i] {
			all = all.And(timeline)
		}
		q.days[q.services[i].key()] = tallyDays(all, periods)
	}
}

// daysUntil returns the calendar days that a page shows. The last one ends now.
func daysUntil(now time.Time) []tally.Period {
	year, month, today := now.Date()
	midnight := func(i int) time.Time {
		return time.Date(year, month, today-(daysShown-1)+i, 0, 0, 0, 0, now.Location())
	}

	periods := make([]tally.Period, daysShown)
	for i := range periods {
		periods[i] = tally.Period{From: midnight(i), Until: midnight(i + 1)}
	}
	periods[daysShown-1].Until = now
	return periods
}

// tallyDays adds up a timeline for each day. Nothing is known of a disabled device.
func tallyDays(timeline tally.Timeline, periods []tally.Period) []day {
	days := make([]day, len(periods))
	for i, period := range periods {
		u := timeline.During(period)
		// Where the clocks change at midnight, a day's first instant can have the date before.
		date := period.From.Add(2 * time.Hour)
		days[i] = day{date: date, up: u.Spent(tally.Up), down: u.Spent(tally.Down), unknown: u.Spent(tally.Unknown) + u.Spent(tally.Disabled)}
	}
	return days
}

package refsite

import (
	"context"
	"math"
	"sync/atomic"
	"time"
)

// Clock is a time that its owner sets. It carries the virtual time of testing/synctest to agents,
// which run outside the bubble. Pass its Now method in the configuration.
type Clock struct{ nanoseconds atomic.Int64 }

// Set sets the time. It must not go backwards while devices use the clock.
func (c *Clock) Set(now time.Time) { c.nanoseconds.Store(now.UnixNano()) }

// Now returns the time last set.
func (c *Clock) Now() time.Time { return time.Unix(0, c.nanoseconds.Load()) }

// Follow sets the clock to the caller's time once a second, until ctx ends.
func (c *Clock) Follow(ctx context.Context) {
	ticker := time.NewTicker(time.Second)
	defer ticker.Stop()
	for {
		c.Set(time.Now())
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
	}
}

const day = 24 * time.Hour

func seconds(t time.Time) float64 { return float64(t.UnixMilli()) / 1000 }

// random maps a seed and a step to a repeatable number from 0 to 1, by the finalizer of SplitMix64.
func random(seed, step uint64) float64 {
	x := seed*0x9e3779b97f4a7c15 + step*0xd1342543de82ef95
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return float64((x^x>>31)>>11) / (1 << 53)
}

// noise moves continuously between 0 and 1, in a new direction after each period of seconds.
func noise(seed uint64, t time.Time, period float64) float64 {
	step, part := math.Modf(seconds(t) / period)
	return random(seed, uint64(step))*(1-part) + random(seed, uint64(step)+1)*part
}

// activity grows by 1 a second on average, and always by 0.1 to 1.9: most at noon UTC, least at
// midnight, and with noise. Counters are functions of it, so they need no state and never fall.
func activity(seed uint64, t time.Time) float64 {
	const radians = 2 * math.Pi / (24 * 60 * 60)
	return seconds(t) - 0.5*math.Sin(seconds(t)*radians)/radians + 8*noise(seed, t, 20)
}

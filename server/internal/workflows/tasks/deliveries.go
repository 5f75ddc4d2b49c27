package tasks

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"banyan/server/internal/core/controller"
	"banyan/store"
)

const (
	// rememberFor is how long a message that was not acknowledged is recognized. It is the longest
	// dedup_window of a queue.
	rememberFor = 7 * 24 * time.Hour
	forgetEvery = 24 * time.Hour
)

// delivery tracks the deliveries of one queue message. It is stored with each run of the message, so
// that a script sees these runs as attempts of the first one.
type delivery struct {
	FirstRun int64     `json:"first_run"`
	Attempt  int64     `json:"attempt"`
	Time     time.Time `json:"time"`

	name string // of its record
}

// deliveryOf counts a delivery. The queue's own count is not enough: it restarts at a redrive, and
// includes other consumers.
func (c *consumer) deliveryOf(ctx context.Context, message controller.Arguments) (*delivery, error) {
	// The time tells apart messages with the same ID, of two queues or from before a restore.
	d := &delivery{name: fmt.Sprintf("%x-%x", message["id"].Int64(), int64(message["time"].Time()))}
	stored, found, err := c.s.cfg.Store.Record(ctx, space, prefixDelivery+" "+c.key+" "+d.name)
	if found {
		err = json.Unmarshal(stored, d)
	}

	d.Attempt = max(d.Attempt+1, message["attempts"].Int64())
	d.Time = c.s.cfg.Now()
	return d, err
}

// forgetOld deletes the deliveries of messages that have not come back, once a day.
func (c *consumer) forgetOld(ctx context.Context) error {
	if time.Since(c.lastCleanup) < forgetEvery {
		return nil
	}
	c.lastCleanup = time.Now()

	var old []store.Change
	err := c.s.cfg.Store.Records(ctx, space, prefixDelivery+" "+c.key+" ", func(key string, value []byte) error {
		var d delivery
		if json.Unmarshal(value, &d) != nil || d.Time.Before(c.s.cfg.Cutoff(rememberFor)) {
			old = append(old, store.DeleteRecord{Space: space, Key: key})
		}
		return nil
	})
	for batch := range slices.Chunk(old, 1000) {
		if err == nil {
			err = c.s.commit(ctx, batch...)
		}
	}
	return err
}

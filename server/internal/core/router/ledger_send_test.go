package router

import (
	"testing"
	"time"

	"banyan/model"
	"banyan/store"
)

// TestWaitBetweenTries: a request is ended as soon as its time is over, and where that cannot be kept it is not tried again without a pause.
func TestWaitBetweenTries(t *testing.T) {
	at := func(d time.Duration) model.Time { return model.Time(d) }
	k := &Kept{Ledger: store.Ledger{Until: at(time.Minute)}}
	const pause = 10 * time.Second
	for name, test := range map[string]struct{ began, now, least, most time.Duration }{
		"long before the end":          {0, time.Second, pause / 2, pause},
		"shortly before the end":       {0, time.Minute - time.Second, 0, time.Second + time.Millisecond},
		"the end came during the try":  {0, time.Minute + time.Second, 0, time.Millisecond},
		"the end could not be kept":    {time.Minute, time.Minute, pause / 2, pause},
		"nor could it the second time": {2 * time.Minute, 2 * time.Minute, pause / 2, pause},
	} {
		for range 100 { // it is drawn
			if wait := k.waitAfter(at(test.began), at(test.now), pause); wait < test.least || wait > test.most {
				t.Errorf("%s: it waits %s, not %s to %s", name, wait, test.least, test.most)
				break
			}
		}
	}
}

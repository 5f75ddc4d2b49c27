package history

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"banyan/access"
	"banyan/model"
)

func TestOwnPagesWaitWhileMemoryIsShort(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := &History{}
		h.pages.Spare = func() int64 { return largePage }
		h.pages.Grow(largePage)

		// A request that gets its turn is refused for its limit.
		for own, want := range map[bool]model.ErrorKind{true: model.KindTimeout, false: model.KindInvalid} {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			if _, err := h.fetchPage(ctx, access.Principal{}, &Request{Limit: MaxSamples + 1}, own); model.KindOf(err) != want {
				t.Errorf("own %t: %v", own, err)
			}
			cancel()
		}
	})
}

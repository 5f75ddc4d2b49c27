package waittest

import (
	"fmt"
	"runtime"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// fakeTest records a failure.
type fakeTest struct {
	testing.TB
	failure string
}

func (f *fakeTest) Fatalf(format string, args ...any) {
	f.failure = fmt.Sprintf(format, args...)
	runtime.Goexit()
}

func TestUntil(t *testing.T) {
	for after, want := range map[time.Duration]string{0: "", time.Minute: "", time.Hour: "not within 2m0s: the link is up"} {
		synctest.Test(t, func(t *testing.T) {
			fake, began := &fakeTest{TB: t}, time.Now()
			var waiting sync.WaitGroup
			waiting.Go(func() { Until(fake, "the link is up", func() bool { return time.Since(began) >= after }) })
			waiting.Wait()

			took := time.Since(began).Truncate(100 * time.Millisecond)
			if fake.failure != want || took != min(after, timeout) {
				t.Errorf("a condition that holds after %s: waited %s, failure %q", after, took, fake.failure)
			}
		})
	}
}

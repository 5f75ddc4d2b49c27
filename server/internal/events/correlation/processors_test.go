package correlation

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// TestNamesAreAskedForOnce checks that nothing waits for DNS, and that each address is looked up
// once.
func TestNamesAreAskedForOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, asked := newHostNames(time.Now), map[string]int{}
		var mu sync.Mutex
		n.lookup = func(_ context.Context, address string) ([]string, error) {
			time.Sleep(time.Second)
			mu.Lock()
			defer mu.Unlock()
			asked[address]++
			if address == "10.0.0.8" {
				return nil, errors.New("no such host")
			}
			return []string{"db-1.example."}, nil
		}
		ctx, cancel := context.WithCancel(t.Context())
		go n.Run(ctx)
		defer synctest.Wait()
		defer cancel()
		for range 3 {
			if got := n.nameOf("10.0.0.7") + n.nameOf("::ffff:10.0.0.7") + n.nameOf("10.0.0.8") + n.nameOf("gate"); got != "" {
				t.Errorf("%q is known already", got)
			}
		}
		time.Sleep(2 * time.Second)
		if got := n.nameOf("10.0.0.7") + " " + n.nameOf("10.0.0.8"); got != "db-1.example " || fmt.Sprint(asked) != "map[10.0.0.7:1 10.0.0.8:1]" {
			t.Errorf("%q, asked were %v", got, asked)
		}
		time.Sleep(2 * time.Hour)
		if got := n.nameOf("10.0.0.7"); got != "db-1.example" {
			t.Errorf("an old name is better than none, and it is %q", got)
		}
		time.Sleep(2 * time.Second)
		mu.Lock()
		defer mu.Unlock()
		if asked["10.0.0.7"] != 2 {
			t.Errorf("it was asked %d times", asked["10.0.0.7"])
		}
	})
}

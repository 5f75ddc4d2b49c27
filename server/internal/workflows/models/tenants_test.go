package models

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestBudgetLimitsTheShareOfTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, c := range []struct{ cost, want time.Duration }{{50 * time.Millisecond, 50 * time.Second}, {time.Second, 110 * time.Second}} {
			var b budget
			var spent time.Duration
			for range 1000 {
				if !b.isSpent() {
					b.spend(c.cost)
					spent += c.cost
				}
				time.Sleep(time.Second)
			}
			if (spent - c.want).Abs() > time.Second {
				t.Errorf("with %s each second, models computed for %s of 1000s; want %s", c.cost, spent, c.want)
			}
		}
	})
}

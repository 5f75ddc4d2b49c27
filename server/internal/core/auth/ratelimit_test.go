package auth

import (
	"testing"
	"time"

	"banyan/tree"

	"golang.org/x/time/rate"
)

// BenchmarkAdmit is what counting costs a request of a caller, and of a stranger.
func BenchmarkAdmit(b *testing.B) {
	l := newLimits(tree.New(tree.Config{}), time.Now)
	caller := &Caller{Allowance: &Allowance{changes: 1, Rate: rate.NewLimiter(MaxAPIRate, MaxAPIRate)}}
	for name, c := range map[string]*Caller{"caller": caller, "stranger": {}} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				_ = l.Admit(c, "127.0.0.1:1")
			}
		})
	}
}

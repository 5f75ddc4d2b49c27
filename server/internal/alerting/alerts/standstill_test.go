package alerts

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlyAStandstillOfTheProcessIsSkipped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p stallDetector
		running, stop := context.WithCancel(t.Context())
		go func() { _ = p.run(running) }()
		time.Sleep(time.Minute)
		if stood := p.take(); stood != 0 {
			t.Errorf("a pass of a minute counts as a standstill of %s", stood)
		}

		stop()
		time.Sleep(time.Minute)
		if first, second := p.take(), p.take(); first != time.Minute-maxHeartbeatGap || second != 0 {
			t.Errorf("a standstill of a minute counts as %s, and then as %s", first, second)
		}
	})
}

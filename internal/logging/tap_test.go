package logging

import (
	"fmt"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
)

func TestRaisedLevelEndsAndHidesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log := New(Config{Levels: Levels{All: hclog.Info}, Output: io.Discard})
		var got []string
		log.Tap(func(l Line) { got = append(got, fmt.Sprint(l.Component, " ", l.Level, l.Fields)) })
		expect := func(after time.Duration, want string) {
			t.Helper()
			time.Sleep(after)
			synctest.Wait()
			got = nil
			log.Named("devices").With("a", 1).Debug("m", "b", 2)
			log.Named("store").Debug("m")
			log.Info("m")
			if fmt.Sprint(got) != want {
				t.Errorf("after %s: %q", after, got)
			}
		}

		devices, _ := ParseLevels("devices=debug", hclog.Off)
		log.Raise(devices, time.Minute)
		log.Raise(devices, 2*time.Minute)
		log.Set(Levels{All: hclog.Info}, JSON)
		expect(90*time.Second, "[devices debug[[a 1] [b 2]]  info[]]")
		expect(time.Minute, "[ info[]]")
	})
}

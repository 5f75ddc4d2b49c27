package displays

import (
	"testing"
	"time"

	"banyan/model"
)

func FuzzSettings(f *testing.F) {
	f.Add("/devices/hall, /sites/*/devices/**", "alerts?severity=critical 1m\n/dashboards/plant")
	f.Fuzz(func(t *testing.T, paths, playlist string) {
		if scope, err := scopeOf(folder, paths); err == nil {
			if right, _ := scope.Match(model.MustPath("/users/admin")); right != model.RightNone {
				t.Errorf("%q gives %s on a user", paths, right)
			}
			for _, rule := range scope.Rules() {
				if rule.Right > model.RightView {
					t.Errorf("%q gives %s", paths, rule.Right)
				}
			}
		}
		entries, _ := parsePlaylist(playlist, time.Minute)
		for _, e := range entries {
			if e.Seconds < minDwell.Seconds() || e.Seconds > maxDwell.Seconds() {
				t.Errorf("%q shows an entry for %v s", playlist, e.Seconds)
			}
		}
	})
}

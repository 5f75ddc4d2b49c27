package alerts

import (
	"testing"
	"time"

	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/releases"
)

func TestOnlyWhatAnUpgradeBringsIsMarked(t *testing.T) {
	upgraded := time.Unix(1e9, 0)
	now := upgraded.Add(time.Minute)
	a := newAppearances(&controller.Env{
		Now:      func() time.Time { return now },
		Releases: releases.NewNode(releases.History{{Release: releases.Previous}, {Release: releases.Current, Since: upgraded}}),
	})
	a.since["old"] = time.Time{}
	a.note("old")
	a.note("new")
	now = upgraded.Add(time.Hour)
	a.note("of a device that was added later")

	for name := range a.since {
		if isMarked := markAt(a.of(name), now) != ""; isMarked != (name == "new") {
			t.Errorf("%s: marked is %t", name, isMarked)
		}
	}
	for after, want := range map[time.Duration]string{-time.Hour: "", time.Minute: "summary", time.Hour: "true", 25 * time.Hour: ""} {
		if got := markAt(a.of("new"), upgraded.Add(after)); got != want {
			t.Errorf("after %s: got %q, want %q", after, got, want)
		}
	}
}

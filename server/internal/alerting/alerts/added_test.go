package alerts

import (
	"testing"
	"time"

	"banyan/model"
)

func TestWhichAlertsFollowAnUpgrade(t *testing.T) {
	t.Parallel()
	const paths = "network paths are missing: member b cannot reach c"
	upgraded := time.Unix(1e9, 0)
	until := model.TimeOf(upgraded.Add(newFor))
	for _, c := range []struct {
		definition, value string
		after             time.Duration
		want              bool
	}{
		{"history-overwritten", "anything", time.Hour, true},
		{"cluster-degraded", paths, time.Hour, true},
		{"cluster-degraded", paths, 25 * time.Hour, false},
		{"cluster-degraded", "member c is down", time.Hour, false},
		{"link-down", "stale", time.Hour, false},
	} {
		cfg := Config{newUntil: map[string]model.Time{"history-overwritten": until, "cluster-degraded": until}}
		cfg.Now = func() time.Time { return upgraded.Add(c.after) }
		if got := cfg.followsUpgrade(c.definition, c.value); got != c.want {
			t.Errorf("%+v: %v", c, got)
		}
	}
}

func TestSendersFoundAfterAnUpgradeAreSummarized(t *testing.T) {
	t.Parallel()
	upgraded := time.Unix(1e9, 0)
	for after, want := range map[time.Duration]string{time.Minute: "summary", time.Hour: "true", 25 * time.Hour: ""} {
		cfg := Config{newUntil: map[string]model.Time{"sender-problem": model.TimeOf(upgraded.Add(newFor))}}
		cfg.Now = func() time.Time { return upgraded.Add(after) }
		if got := cfg.externalMark("sender-problem", ""); got != want {
			t.Errorf("after %s: got %q, want %q", after, got, want)
		}
	}
}

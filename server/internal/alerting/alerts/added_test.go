package alerts

import (
	"testing"
	"time"

	"banyan/server/internal/core/releases"
)

// upgradedAt returns the Config of a node that came from release 0.4.0 at a time.
func upgradedAt(at time.Time) *Config {
	from, _ := releases.Parse("0.4.0")
	cfg := &Config{}
	cfg.Releases = releases.NewNode(releases.History{{Release: from}, {Release: releases.Current, Since: at}}, nil)
	return cfg
}

func TestWhichAlertsFollowAnUpgrade(t *testing.T) {
	t.Parallel()
	const paths = "network paths are missing: member b cannot reach c"
	upgraded := time.Unix(1e9, 0)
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
		cfg := upgradedAt(upgraded)
		cfg.Now = func() time.Time { return upgraded.Add(c.after) }
		in := &instance{def: &definition{spec: &spec{builtin: c.definition}}}
		if got := (&engine{Config: cfg}).upgradeMark(in, c.value); (got == "true") != c.want || got == "summary" {
			t.Errorf("%+v: %v", c, got)
		}
	}
}

func TestSendersFoundAfterAnUpgradeAreSummarized(t *testing.T) {
	t.Parallel()
	upgraded := time.Unix(1e9, 0)
	for after, want := range map[time.Duration]string{time.Minute: "summary", time.Hour: "true", 25 * time.Hour: ""} {
		cfg := upgradedAt(upgraded)
		cfg.Now = func() time.Time { return upgraded.Add(after) }
		if got := cfg.externalMark("sender-problem", ""); got != want {
			t.Errorf("after %s: got %q, want %q", after, got, want)
		}
	}
}

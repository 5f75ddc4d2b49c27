package sinks

import (
	"testing"
	"time"

	"banyan/model"
)

func TestLastDropExplainsWhatIsSetAside(t *testing.T) {
	now := time.Now()
	ago := func(hours time.Duration) model.Time { return model.TimeOf(now.Add(-hours * time.Hour)) }
	lost := func(at model.Time) position { return position{LastDrop: "expired", LastDropTime: at} }
	for name, c := range map[string]struct {
		p       position
		entries []entry
		want    string
		at      model.Time
	}{
		"no loss":     {position{}, []entry{{Time: ago(2)}, {Time: ago(1)}}, dropSetAside, ago(1)},
		"old loss":    {lost(ago(30)), []entry{{Time: ago(1)}}, dropSetAside, ago(1)},
		"recent loss": {lost(ago(3)), []entry{{Time: ago(1)}}, "expired", ago(3)},
		"later loss":  {lost(ago(30)), []entry{{Time: ago(40)}}, "expired", ago(30)},
		"all resent":  {},
	} {
		(&deadLetters{entries: c.entries}).addTo(&c.p, ago(0))
		if c.p.LastDrop != c.want || c.p.LastDropTime != c.at {
			t.Errorf("%s: %q at %v", name, c.p.LastDrop, c.p.LastDropTime)
		}
	}
}

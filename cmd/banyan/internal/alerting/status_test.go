package alerting

import (
	"strings"
	"testing"

	"banyan/cmd/banyan/internal/cli"
	"banyan/proto/apiv1"
)

func TestStatusOfANodeThatCannotWrite(t *testing.T) {
	t.Parallel()
	for asJSON, want := range map[bool]string{false: "hq: cannot write", true: `"cannot_write":true`} {
		for _, cannotWrite := range []bool{false, true} {
			var out strings.Builder
			c := &cli.Invocation{Out: &out, JSON: asJSON}
			err := printOverview(c, &apiv1.StatusResponse{Node: "hq", Status: "ok"}, &apiv1.ListAlertsResponse{}, 15, ownState{CannotWrite: cannotWrite})
			if err != nil || strings.Contains(out.String(), want) != cannotWrite {
				t.Errorf("cannot write: %v: %s, %v", cannotWrite, &out, err)
			}
		}
	}
}

func TestStatusShowsOnlyKnownDiskWrites(t *testing.T) {
	t.Parallel()
	total := new(int64(5e6))
	for _, test := range []struct {
		writes     diskWrites
		text, json string
	}{
		{diskWrites{}, "no open alerts", `"open_total":0}`},
		{diskWrites{Total: total}, "5.0 MB to disk since it started; too early for a daily rate", `"disk_written":5000000}`},
		{diskWrites{total, new(int64(12e8))}, "hq writes 1.2 GB a day to disk", `"disk_written_per_day":1200000000}`},
	} {
		for asJSON, want := range map[bool]string{false: test.text, true: test.json} {
			var out strings.Builder
			c := &cli.Invocation{Out: &out, JSON: asJSON}
			err := printOverview(c, &apiv1.StatusResponse{Node: "hq", Status: "ok"}, &apiv1.ListAlertsResponse{}, 15, ownState{diskWrites: test.writes})
			if err != nil || !strings.HasSuffix(out.String(), want+"\n") {
				t.Errorf("got %q and %v, want it to end with %q", &out, err, want)
			}
		}
	}
}

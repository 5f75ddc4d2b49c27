package replica

import (
	"strings"
	"testing"
	"time"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/runs"
)

func TestDoctorNamesAMemberThatIsFarBehind(t *testing.T) {
	until := func(seconds int64) runs.List {
		return runs.List{{ID: 1, Start: 1000, End: 1000 * seconds, Have: seconds}}
	}
	earlier, long := until(600).With(runs.Run{ID: 2, Have: 1, Earlier: true}), time.Now().Add(-2*farBehind)
	for _, c := range []struct {
		status status
		want   string
	}{
		{status{runs: until(596)}, ""},
		{status{runs: until(300)}, "member m2 lacks 5m0s of the history"},
		{status{}, "member m2 lacks 9m59s of the history"},
		{status{runs: until(720)}, "the leader lacks 2m0s of the history that member m2 has"},
		{status{runs: earlier, since: time.Now()}, ""},
		{status{runs: earlier, since: long}, "the leader lacks the older history"},
		{status{err: model.Errorf(model.KindUnsupported, "old")}, "does not copy history"},
		{status{err: model.Errorf(model.KindUnavailable, "down")}, ""},
		{status{err: refusal("disk full"), since: long}, "cannot copy history: disk full"},
	} {
		found := c.status.findings("m2", until(600))
		if len(found) != min(1, len(c.want)) || c.want != "" && !strings.Contains(found[0].Detail, c.want) {
			t.Errorf("%+v: %+v, want %q", c.status, found, c.want)
		}
	}
}

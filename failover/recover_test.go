package failover_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"banyan/failover"
	"banyan/internal/testing/needs"
)

func TestRecoveryWarnsOfMembersThatMayServe(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	g := newGroup(t, 2)
	standby := g.members[1]
	check(t, standby.stop())
	check(t, g.members[0].stop())

	plan, err := failover.Recover(t.Context(), standby.files(), false)
	if err != nil || !slices.Equal(plan.Silent, []string{"m0"}) {
		t.Errorf("%+v, %v", plan, err)
	}

	check(t, os.WriteFile(filepath.Join(standby.dir, failover.Folder, "recovering"), nil, 0o600))
	g.start(standby)
	<-standby.ended
	interrupted := standby.stop()
	check(t, os.RemoveAll(filepath.Join(standby.dir, failover.Folder)))
	for _, err := range []error{interrupted, failover.CheckSingle(standby.dir)} {
		if warning, _, suggests := strings.Cut(fmt.Sprint(err), "cluster recover"); !suggests || !strings.Contains(warning, "may be serving") {
			t.Errorf("got %v", err)
		}
	}
}

package failover

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// fakePaths has the members b and c. A firewall may drop or reject the connections to b.
type fakePaths struct {
	paths

	faults            sync.Mutex // guards the following
	dropped, rejected bool
	removed           bool
	changes           []string
}

func startPaths(t *testing.T) *fakePaths {
	f := &fakePaths{}
	go f.run(t.Context(), f)
	time.Sleep(time.Millisecond) // so that nothing changes at the moment of a check
	return f
}

func (f *fakePaths) set(fault *bool, on bool, lasting time.Duration) {
	f.faults.Lock()
	*fault = on
	f.faults.Unlock()
	time.Sleep(lasting)
}

func (f *fakePaths) is(fault *bool) bool {
	f.faults.Lock()
	defer f.faults.Unlock()
	return *fault
}

func (f *fakePaths) otherMembers() []Member {
	if f.is(&f.removed) {
		return []Member{{Name: "c"}}
	}
	return []Member{{Name: "b"}, {Name: "c"}}
}

func (f *fakePaths) checkPath(ctx context.Context, to *Member) (report, error) {
	switch {
	case to.Name == "c": // of version 0.4.0
		return report{}, nil
	case f.is(&f.rejected):
		return report{}, errors.New("refused")
	case f.is(&f.dropped):
		ctx, cancel := context.WithTimeout(ctx, connectTimeout)
		defer cancel()
		<-ctx.Done()
		return report{}, errors.New("timeout")
	}
	return report{Paths: &pathReport{}}, nil
}

func (f *fakePaths) pathChanged(to *Member, err error) {
	f.faults.Lock()
	defer f.faults.Unlock()
	f.changes = append(f.changes, fmt.Sprint(to.Name, " ", err))
}

func (f *fakePaths) want(t *testing.T, report *pathReport, changes ...string) {
	t.Helper()
	f.faults.Lock()
	defer f.faults.Unlock()
	if got := f.report(); !reflect.DeepEqual(got, report) || !slices.Equal(f.changes, changes) {
		t.Fatalf("%+v after %q, want %+v after %q", got, f.changes, report, changes)
	}
}

var (
	reachesB = &pathReport{Reached: []raft.ServerID{"b#0"}}
	missesB  = &pathReport{Missing: []raft.ServerID{"b#0"}}
)

func TestPathGoesMissingAndComesBack(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := startPaths(t)
		time.Sleep(14 * time.Second)
		f.want(t, nil)
		time.Sleep(2 * time.Second)
		f.want(t, reachesB)

		f.set(&f.dropped, true, 8*time.Second)
		f.want(t, &pathReport{})
		time.Sleep(6 * time.Second)
		f.want(t, missesB, "b timeout")

		// By the time that a restarted member reports paths, nobody misses it any more.
		f.set(&f.dropped, false, pathsSettleAfter-pathEvery)
		f.want(t, reachesB, "b timeout", "b <nil>")
	})
}

func TestPathDoesNotFlap(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := startPaths(t)
		for range 10 {
			f.set(&f.rejected, true, 9*time.Second)
			f.set(&f.rejected, false, 3*time.Second)
		}
		f.want(t, reachesB)

		f.set(&f.rejected, true, 12*time.Second)
		for range 10 {
			f.set(&f.rejected, false, 4*time.Second)
			f.set(&f.rejected, true, 2*time.Second)
		}
		f.want(t, missesB, "b refused")

		f.set(&f.removed, true, pathEvery)
		f.want(t, &pathReport{}, "b refused")
	})
}

func TestPauseDuringACheckIsNoMissingPath(t *testing.T) {
	t.Parallel()
	began := time.Unix(1, 0)
	if (pathState{}).after(pathCheck{began: began, ended: began.Add(time.Hour), err: context.DeadlineExceeded}).missing {
		t.Error("one check made the path missing")
	}
}

func TestPathsInAReport(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]*pathReport{
		`{"term":2,"version":"0.4.0"}`:  nil,
		`{"paths":{}}`:                  {},
		`{"paths":{"missing":["b#0"]}}`: missesB,
		`{"paths":{"reached":["b#0"]}}`: reachesB,
	} {
		var r report
		if err := json.Unmarshal([]byte(text), &r); err != nil || !reflect.DeepEqual(r.Paths, want) {
			t.Errorf("%s: %+v, %v", text, r.Paths, err)
		}
	}
}

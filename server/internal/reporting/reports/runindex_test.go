package reports

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/proto/apiv1"
)

func TestWhoGivesUpStoredRuns(t *testing.T) {
	now := time.Now()
	runs := func(count, cost int) []storedRun { return slices.Repeat([]storedRun{{Made: now, Cost: cost}}, count) }
	holdings := map[string]reportRuns{
		"expired": {from: now.Add(-time.Hour), runs: append([]storedRun{{Made: now.Add(-2 * time.Hour)}}, runs(1, 0)...)},
		"many":    {runs: runs(maxReportRuns+2, 0)},
		"large":   {runs: runs(9, maxFileBytes)},
	}
	want := map[string]int{"expired": 1, "many": 2, "large": 1}
	if got := surplus(holdings); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	// A tenant with many reports, each smaller than the node's largest, pushes out only its own.
	for i := range 13 {
		holdings[fmt.Sprintf("greedy-%02d", i)] = reportRuns{tenant: "/tenants/greedy", runs: runs(2, maxFileBytes)}
	}
	want["greedy-12"], want["greedy-11"] = 1, 1
	if got := surplus(holdings); !maps.Equal(got, want) {
		t.Errorf("when the node is full: got %v, want %v", got, want)
	}
}

func TestANodeWithLostEventFilesDidAnswer(t *testing.T) {
	if text := describeMissing(&apiv1.MissingNode{Name: "berlin", Reason: "damaged"}); strings.Contains(text, "did not answer") || !strings.Contains(text, "berlin has lost event files") {
		t.Error(text)
	}
}

// FuzzSources checks what a peer says a stored run was made from: an unknown user sees none of it.
func FuzzSources(f *testing.F) {
	packed, _ := sources{{sourceEntry{Kind: "host"}, []model.Path{model.MustPath("/devices/a")}}}.pack()
	f.Add(packed)
	d, err := access.New(access.Config{Node: "hq"})
	if err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, given []byte) {
		if maySee(d, access.Principal{}, model.Root, given) && bytes.Equal(given, packed) {
			t.Error("a source is visible without any right")
		}
	})
}

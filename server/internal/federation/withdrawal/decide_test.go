package withdrawal

import (
	"strings"
	"testing"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/proto/linkv1"
	"banyan/tree"
)

// viewOf compiles "ROOT PATTERN", followed by hide=NAME or kind=KIND.
func viewOf(t *testing.T, text string) view {
	words := strings.Fields(text)
	pattern, err := model.ParsePattern(words[1])
	if err != nil {
		t.Fatal(err)
	}
	e := access.Export{Name: "hq", Paths: []model.Pattern{pattern}, Right: model.RightView}
	if _, name, found := strings.Cut(text, "hide="); found {
		e.Hide = []access.Hidden{{Name: name}}
	}
	if _, kind, found := strings.Cut(text, "kind="); found {
		e.Kinds = []string{kind}
	}
	selection, err := access.NewSelection(e, access.Areas{})
	if err != nil {
		t.Fatal(err)
	}
	return view{root: model.MustPath(words[0]), Selection: selection, hidesNames: len(e.Hide) > 0}
}

func TestOnlyWhatWasTakenBackIsWithdrawn(t *testing.T) {
	id := model.ContextID{Node: model.NodeID{1}, Epoch: model.Epoch{Ordinal: 1, Random: 1}, Number: 1}
	schema := &model.Schema{Kind: "pump", Variables: []model.Variable{{Name: "flow", Type: model.TypeFloat64}}}
	for _, c := range []struct {
		name, before, now, stored, livesAt string
		withdrawn                          bool
	}{
		{"narrowed", "/ /**", "/ /b/**", "/a/p", "/a/p", true},
		{"removed, then narrowed", "/ /**", "/ /b/**", "/a/p", "", true},
		{"hidden by name", "/ /**", "/ /** hide=flow", "/a/p", "/a/p", true},
		{"its kind left out", "/ /**", "/ /** kind=valve", "/a/p", "/a/p", true},
		{"export removed", "/ /**", "", "/a/p", "/a/p", true},
		{"root narrowed", "/ /**", "/b /**", "/a/p", "/a/p", true},
		{"removed within the export", "/ /**", "/ /a/**", "/a/p", "", false},
		{"moved with the export", "/ /a/**", "/ /b/**", "/a/p", "/b/p", false},
		{"moved out of the export", "/ /a/**", "/ /a/**", "/a/p", "/b/p", false},
		{"removed, then root widened", "/a /a/**", "/ /a/**", "/p", "", false},
		{"root narrowed, then removed", "/ /**", "/a /**", "/p", "", false},
		{"restored from before it was exported", "/ /b/**", "/ /b/**", "/a/p", "/a/p", false},
		{"always hidden", "/ /** hide=flow", "/ /b/** hide=flow", "/a/p", "/a/p", false},
	} {
		live := tree.New(tree.Config{Now: time.Now, FirstChange: 1})
		if c.livesAt != "" {
			live.Apply([]tree.Put{{ID: id, Path: model.MustPath(c.livesAt), Schema: schema}}, nil)
		}
		g := grantHistory{self: id.Node}
		if c.now != "" {
			g.current = []view{viewOf(t, c.now)}
		}
		g.versions = append([]view{viewOf(t, c.before)}, g.current...)
		got, _ := g.decide(live, Entry{Path: model.MustPath(c.stored), Context: id, Kind: "pump", Name: "flow", Sort: model.EntryVariable})
		if got.Withdrawn() != c.withdrawn || got.State == Purged {
			t.Errorf("%s: %v", c.name, got)
		}
	}
}

// grantedAfter compiles the versions of an export, of which the last is current. "purge" marks those
// before the one that it follows.
func grantedAfter(t *testing.T, steps string) *grantHistory {
	g := &grantHistory{self: model.NodeID{1}}
	for step := range strings.SplitSeq(steps, ", ") {
		if step == "purge" {
			g.purged, g.sincePurge = true, g.current
			continue
		}
		for i := range g.versions {
			g.versions[i].replaced = true
		}
		g.current = []view{viewOf(t, step)}
		g.versions, g.sincePurge = append(g.versions, g.current...), append(g.sincePurge, g.current...)
	}
	return g
}

func TestWhatReturnsAndWhatIsPurged(t *testing.T) {
	for _, c := range []struct {
		name, steps string
		owner       byte
		held        Distance
		want        State
	}{
		{"corrected", "/ /**, / /b/**, / /**", 1, 1, Covered},
		{"purged", "/ /**, / /b/**, purge", 1, 0, Purged},
		{"withdrawn after the purge", "/ /**, / /devices/**, purge, / /b/**", 1, 0, Withheld},
		{"exported again after the purge", "/ /**, / /b/**, purge, / /**", 1, 1, Covered},
		{"and then withdrawn again", "/ /**, / /b/**, purge, / /**, / /b/**", 1, 0, Withheld},
		{"a new link that covers it", "/ /**", 1, 1, Covered},
		{"a new link that does not", "/ /b/**", 1, 1, Unchanged},
		{"that link purged", "/ /b/**, purge", 1, 1, Purged},
		{"that link purged, but it was never withdrawn", "/ /b/**, purge", 1, 0, Unchanged},
		{"that link purged, but a site withdrew it", "/ /b/**, purge", 2, 2, Unchanged},
		{"from the probe that this one replaced", "/ /**, / /b/**, purge", 2, 0, Unchanged},
		{"corrected, while another name is hidden", "/ /** hide=x, / /b/** hide=x, / /** hide=x", 1, 1, Covered},

		// A guess of a hidden name gets the same answer as any other name.
		{"a hidden name", "/ /** hide=flow, purge", 1, 1, Unchanged},
		{"another name", "/ /** hide=x, purge", 1, 1, Unchanged},
		{"another name, after the export was widened", "/ /devices/** hide=x, / /** hide=x", 1, 1, Unchanged},
	} {
		id := model.ContextID{Node: model.NodeID{c.owner}, Epoch: model.Epoch{Ordinal: 1, Random: 1}, Number: 1}
		removed := Entry{Path: model.MustPath("/devices/p"), Context: id, Kind: "pump", Name: "flow", Sort: model.EntryVariable, Withheld: c.held}
		if got, _ := grantedAfter(t, c.steps).decide(tree.New(tree.Config{Now: time.Now, FirstChange: 1}), removed); got.State != c.want {
			t.Errorf("%s: state %d, want %d", c.name, got.State, c.want)
		}
	}
}

func TestProviderOfRelease040NeitherPurgesNorReleases(t *testing.T) {
	answer := &linkv1.WithdrawnResponse{Entries: []linkv1.Retention{linkv1.Retention_RETENTION_DELETE, linkv1.Retention_RETENTION_KEEP}}
	if got := decodeVerdict(answer, 0, true); got != (Verdict{Withheld, 1}) {
		t.Errorf("what it has withdrawn: %v", got)
	}
	if got := decodeVerdict(answer, 1, true).After(1); got != 1 {
		t.Errorf("what it has not: withheld by %d", got)
	}
}

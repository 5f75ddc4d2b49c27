package links

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"banyan/model"
	"banyan/peering"
	"banyan/tree/subscription"
)

func TestPacesAreChecked(t *testing.T) {
	for text, want := range map[string]time.Duration{"": 0, "live": 0, "0": 0, "never": -1, "10m": 10 * time.Minute, "100ms": 100 * time.Millisecond} {
		if got, err := readInterval(text); err != nil || got != want {
			t.Errorf("%q is read as %v, %v", text, got, err)
		}
	}
	for _, text := range []string{"often", "-5s", "1ms", "9000h", "10"} {
		if got, err := readInterval(text); err == nil {
			t.Errorf("%q is read as %v", text, got)
		}
	}
}

// Three links are stacked, with random settings and subscriptions at each tier. For each path, the
// update rate that a link requests must combine its own setting, the local subscriptions, and the
// request from the tier above.
func TestInterestsAddUpOverTiers(t *testing.T) {
	paces := []subscription.Pace{{}, subscription.Never, {Interval: time.Minute}, {Interval: time.Second, Deadband: 3}, {Deadband: 1}}
	leaves := []string{"", "/a", "/a/x", "/a/y", "/b", "/b/x"}
	mount := model.MustPath("/m")
	for seed := range uint64(1000) {
		r := rand.New(rand.NewPCG(seed, 9))
		asked, means := []*peering.Demand{nil}, make(map[string]subscription.Pace) // the newest is what the tier above asks
		for tier := range 3 {
			base := paces[r.IntN(len(paces))]
			here := strings.Repeat("/m", 3-tier) // where the lowest tier's tree is mounted
			demand, looked := peering.NewDemand(subscription.Never), make(map[string]subscription.Pace)
			for _, leaf := range leaves {
				looked[leaf] = base
			}
			for range r.IntN(4) {
				leaf, pace := leaves[r.IntN(len(leaves))], paces[r.IntN(len(paces))]
				if r.IntN(2) == 0 {
					demand.RaiseAt(model.MustPath(here+leaf), pace)
					looked[leaf] = looked[leaf].Or(pace)
					continue
				}
				demand.RaiseBelow(model.MustPath(here+leaf), pace)
				for _, other := range leaves {
					if model.MustPath(here + leaf).Contains(model.MustPath(here + other)) {
						looked[other] = looked[other].Or(pace)
					}
				}
			}
			if above := asked[tier]; above != nil {
				demand.Raise(consumerDemand(model.Root, above.Rules(), reach(model.Root, []model.Pattern{model.MustPattern("/m/**")})))
			}
			wanted := wantedOf(base, demand, mount)
			for _, leaf := range leaves {
				want := looked[leaf]
				if tier > 0 {
					want = want.Or(means[leaf])
				}
				if got := peering.DemandOf(wanted.Rules()).Of(orRoot(strings.Repeat("/m", 2-tier) + leaf)); got != want {
					t.Fatalf("seed %d, tier %d: %q is asked for at %v, not %v", seed, tier, leaf, got, want)
				}
				means[leaf] = want
			}
			asked = append(asked, wanted)
		}
	}
}

// A consumer's requested rates count only for paths that it can see. The rest is ignored and not
// forwarded.
func TestInterestEndsAtTheExport(t *testing.T) {
	root := model.MustPath("/sites")
	patterns := []model.Pattern{model.MustPattern("/sites/berlin/**"), model.MustPattern("/secret/**")}
	demand := consumerDemand(root, nil, reach(root, patterns)) // a consumer that requests nothing gets all that it sees live
	for path, live := range map[string]bool{"/sites/berlin": true, "/sites/berlin/a": true, "/sites/bonn": false, "/secret": false, "/secret/a": false, "/": false} {
		if got := demand.Of(model.MustPath(path)).Live(); got != live {
			t.Errorf("%s is wanted live: %v", path, got)
		}
	}
	asked := demand.Below(model.MustPath("/secret")).Rules()
	if len(asked) != 1 || asked[0].Pace != subscription.Never || asked[0].Pattern.String() != "/**" {
		t.Errorf("another mount is asked for %v", asked)
	}
}

func orRoot(text string) model.Path {
	if text == "" {
		return model.Root
	}
	return model.MustPath(text)
}

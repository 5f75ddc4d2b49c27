package peering

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"

	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/proto/linkv1"
)

// answering makes a provider answer the calls by which a release that names none is told.
func answering(withdrawn *linkv1.WithdrawnResponse) func(*HubConfig) {
	return func(cfg *HubConfig) {
		cfg.Release = ""
		cfg.History = func(context.Context, string, *linkv1.HistoryRequest) (*linkv1.HistoryResponse, error) {
			return &linkv1.HistoryResponse{Withdrawn: withdrawn}, nil
		}
	}
}

func TestOutdatedProviderGetsNothingRestricted(t *testing.T) {
	kept := []linkv1.Retention{linkv1.Retention_RETENTION_KEEP}
	covered := answering(&linkv1.WithdrawnResponse{Entries: kept, Covered: []bool{false}})
	for want, provider := range map[string]func(*HubConfig){
		"0.7.0":            func(cfg *HubConfig) { cfg.Release = "0.7.0" },
		"0.6.0 or earlier": covered,
		"0.5.0":            func(cfg *HubConfig) { covered(cfg); cfg.Software = "0.5.0~dev1" },
		"0.4.0 or earlier": answering(&linkv1.WithdrawnResponse{Entries: kept}),
		"0.3.0 or earlier": answering(nil),
	} {
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			var asked atomic.Int64
			known := pins{}
			hq := newLinked(t, "hq", known, func(cfg *HubConfig) { cfg.Outdated = func(release string) bool { return release < "0.6.0" } })
			berlin := newLinked(t, "berlin", known, provider, func(cfg *HubConfig) {
				cfg.Execute = func(context.Context, string, *linkv1.ExecuteRequest) (*linkv1.ExecuteResponse, error) {
					asked.Add(1)
					return &linkv1.ExecuteResponse{}, nil
				}
			})
			berlin.put("/a")
			hq.hub.Reconcile([]LinkConfig{consume(hq, berlin, true, berlin.address)})
			berlin.hub.Reconcile([]LinkConfig{provide(berlin, hq, false)})
			waittest.Until(t, "the data arrives", hq.reads("/m/a:interval", "1s good"))
			waittest.Until(t, "both ends know the release", func() bool {
				down, _ := hq.hub.Status("down")
				up, _ := berlin.hub.Status("up")
				return down.Release.String() == want && up.Release.String() == "1.2.0"
			})

			if _, err := hq.hub.Ask(t.Context(), "down", &linkv1.ExecuteRequest{Principal: &linkv1.Principal{}}); err != nil {
				t.Fatalf("an unrestricted request: %v", err)
			}
			restricted := &linkv1.Principal{Restricted: true}
			_, err := hq.hub.Ask(t.Context(), "down", &linkv1.ExecuteRequest{Principal: restricted})
			if want >= "0.6.0" {
				if err != nil {
					t.Errorf("a restricted request: %v", err)
				}
				return
			}
			if model.KindOf(err) != model.KindDenied || !NotSent(err) || asked.Load() != 1 {
				t.Errorf("a restricted request gives %v, and the provider ran %d", err, asked.Load())
			}
			search := &linkv1.SearchRequest{Principal: restricted}
			_, searchErr := hq.hub.AskSearch(t.Context(), "down", search)
			_, countErr := hq.hub.AskCount(t.Context(), "down", &linkv1.CountRequest{Search: search})
			if !NotSent(searchErr) || !NotSent(countErr) || !strings.Contains(searchErr.Error(), want) {
				t.Errorf("a restricted search gives %v, and a count %v", searchErr, countErr)
			}
		})
	}
}

func TestConsumerIsToldByItsHello(t *testing.T) {
	for want, hello := range map[Release]*linkv1.Hello{
		upTo030: {}, upTo040: {DifferencesMemory: 1}, upTo060: {DifferencesMemory: 1, ReturnsMarks: true},
	} {
		if got := releaseOfHello(hello); got != want {
			t.Errorf("%v is taken for %s, want %s", hello, got, want)
		}
	}
}

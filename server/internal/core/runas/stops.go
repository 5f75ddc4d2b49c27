package runas

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"banyan/store"
)

// Stop has the arguments of a call of Accounts.Stop, which a restore repeats.
type Stop struct{ Name, Token string }

// addStops adds an account's stops, under keys that change when it is stopped again.
func (a *account) addStops(id string, to map[string]Stop) {
	running := slices.IndexFunc(a.Terms, func(t term) bool { return !t.Stopped })
	if running < 0 {
		running = len(a.Terms)
	}
	if running > 0 {
		to[fmt.Sprint(id, " terms ", running)] = Stop{Name: a.Name}
	}
	for _, token := range a.StoppedTokens {
		to[id+" token "+token] = Stop{Name: a.Name, Token: token}
	}
}

// Stops returns the stops that are in effect.
func (a *Accounts) Stops() map[string]Stop {
	stops := map[string]Stop{}
	for id, s := range a.current() {
		s.addStops(id.String(), stops)
	}
	return stops
}

// Stopped signals that Stops may have changed. It serves one receiver.
func (a *Accounts) Stopped() <-chan struct{} { return a.stopped }

// StoredStops is Stops for a node that does not run.
func StoredStops(ctx context.Context, s *store.Store) (map[string]Stop, error) {
	stops := map[string]Stop{}
	err := s.Records(ctx, accountSpace, "", func(key string, value []byte) error {
		var stored account
		_ = json.Unmarshal(value, &stored) // a damaged one keeps no rights anyway
		stored.addStops(key, stops)
		return nil
	})
	return stops, err
}

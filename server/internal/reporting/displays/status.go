package displays

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"banyan/access"
	"banyan/internal/rest"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/references"
	"banyan/tree"
)

const (
	publishEvery = 5 * time.Second
	// connectedFor is how long a display counts as connected after a request. An open one asks for
	// its playlist every two seconds.
	connectedFor = 30 * time.Second
)

// run keeps the displays' variables current until ctx ends.
func (s *service) run(ctx context.Context) error {
	ticker := time.NewTicker(publishEvery)
	defer ticker.Stop()
	for {
		s.publish()
		select {
		case <-ticker.C:
		case <-s.wake:
		case <-ctx.Done():
			return nil
		}
	}
}

func (s *service) publish() {
	var batch tree.Batch
	now := s.env.Now()
	for _, display := range controller.DirectlyBelow(s.env.Tree, folder) {
		if display.Schema.Kind != kind {
			continue
		}
		for name, value := range s.variables(&display, now) {
			last, _ := s.env.Tree.Read(model.Address{Path: display.Path, Name: name})
			if i := display.Schema.VariableIndex(name); i >= 0 && (last.Sample.Quality.Level != model.Good || !last.Sample.Value.Equal(value)) {
				batch.Add(display.Slots.First+tree.Slot(i), model.Sample{Value: value, Source: model.TimeOf(now)})
			}
		}
	}
	if len(batch.Slots) > 0 {
		s.env.Tree.Publish(&batch)
	}
}

func (s *service) variables(display *tree.Context, now time.Time) map[string]model.Value {
	state := "none"
	issuer := ""
	connected := false
	from := ""
	if c := s.credentialOf(display.ID); c != nil {
		state, issuer = "suspended", c.Issuer
		if _, scope := s.current(auth.TokenHash(c.Hash)); scope != nil {
			c.mu.Lock()
			state = "valid"
			connected = now.Sub(c.used) < connectedFor
			from = c.from
			c.mu.Unlock()
		}
	}
	return map[string]model.Value{
		"credential": model.String(state), "issuer": model.String(issuer), "connected": model.Bool(connected), "used_from": model.String(from),
		"problem": model.String(s.problemOf(display)),
	}
}

// problemOf describes the first of a display's paths that matches no context, if any. The text does
// not include the path, because only administrators may read the setting.
func (s *service) problemOf(display *tree.Context) string {
	paths := split(display.SettingNamed(settingPaths).Text())
	for i, text := range paths {
		if pattern, err := model.ParsePattern(withDescendants(text)); err == nil && !references.Exists(s.env.Tree, pattern) {
			return fmt.Sprintf("path %d of %d matches no context: it may have been moved or removed", i+1, len(paths))
		}
	}
	return ""
}

// playlistRoute serves a display its playlist, even if its paths do not include its own context.
func (s *service) playlistRoute() controller.Route {
	serve := func(w http.ResponseWriter, r *http.Request) {
		display, exists := s.env.Tree.Lookup(auth.CallerOf(r.Context()).Display)
		if !exists || display.Path.IsRoot() {
			rest.Refuse(w, model.Errorf(model.KindUnauthenticated, "the caller is not a display"))
			return
		}
		entries, err := parsePlaylist(display.SettingNamed(settingPlaylist).Text(), display.SettingNamed(settingDwell).Duration())
		if err != nil {
			rest.Refuse(w, err)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Cache-Control", "no-store")
		// A write fails only when the display has gone.
		_ = json.NewEncoder(w).Encode(map[string]any{"paths": display.SettingNamed(settingPaths).Text(), "playlist": entries, "problem": s.problemOf(&display)})
	}
	return controller.Route{Pattern: "GET /console/display", Requirement: access.Requirement{Who: access.Authenticated}, Handler: http.HandlerFunc(serve)}
}

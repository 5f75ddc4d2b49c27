package devices_test

import (
	"context"
	"errors"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"banyan/devices"
)

// surveyor finds two devices at the first address, and then ends as the test says.
type surveyor struct {
	finder
	end func(context.Context) error
}

func (*surveyor) IdentitySetting() string { return "instance" }

func (s *surveyor) Survey(ctx context.Context, all []netip.Addr, _ devices.Settings, _ time.Duration) ([]devices.Sighting, error) {
	return []devices.Sighting{{At: all[0], Found: devices.Found{Name: "a\x1b\nb"}}, {At: all[0], Found: devices.Found{Name: "c"}}}, s.end(ctx)
}

func TestSurveyIsGuarded(t *testing.T) {
	for name, c := range map[string]struct {
		end            func(context.Context) error
		done           int
		found, problem string
	}{
		"slow":       {func(ctx context.Context) error { time.Sleep(30 * time.Second); return ctx.Err() }, 1, "a b,c,probed", ""},
		"incomplete": {func(context.Context) error { return errors.New("no BBMD") }, 1, "a b,c,probed", "s: no BBMD"},
		"cancelled":  {func(ctx context.Context) error { <-ctx.Done(); return ctx.Err() }, 0, "a b,c,probed", ""},
		"panics":     {func(context.Context) error { panic("bug") }, 1, "probed", "failed unexpectedly"},
		"hangs":      {func(context.Context) error { time.Sleep(time.Hour); return nil }, 0, "probed", ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := sweepOf(&finder{kind: "t", answer: func(context.Context, netip.Addr, devices.Settings) (devices.Found, bool, error) {
				return devices.Found{Name: "probed"}, true, nil
			}})
			s.Surveyors = []devices.Surveyor{&surveyor{finder{kind: "s"}, c.end}}
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			swept := s.Run(ctx, addresses(t, "127.0.0.1"))

			var names []string
			for _, found := range swept.Found {
				names = append(names, found.Name)
			}
			if swept.Done != c.done || strings.Join(names, ",") != c.found {
				t.Errorf("%s: %+v", name, swept)
			}
			if got := strings.Join(swept.Problems, ";"); !strings.Contains(got, c.problem) || c.problem == "" && got != "" {
				t.Errorf("%s: problems %q", name, got)
			}
			time.Sleep(time.Hour) // for the abandoned survey
		})
	}
}

package proto

import (
	"testing"

	"banyan/model"
)

func FuzzLocationOf(f *testing.F) {
	berlin := model.Location{Latitude: 52.52, Longitude: 13.405, Known: true}
	for extra, want := range map[string]model.Location{
		LocationExtra(berlin):                                    berlin,
		"\xf8\x07\x01" + LocationExtra(berlin):                   berlin, // behind a field of a later version
		LocationExtra(model.Location{Known: true}):               {Known: true},
		LocationExtra(model.Location{Latitude: 91, Known: true}): {},
		LocationExtra(berlin)[:5]:                                {},
	} {
		if got := LocationOf(extra); got != want {
			f.Errorf("%q holds %v, want %v", extra, got, want)
		}
		f.Add(extra)
	}
	f.Fuzz(func(t *testing.T, extra string) {
		if err := LocationOf(extra).Check(); err != nil {
			t.Error(err)
		}
	})
}

package proto

import (
	"testing"

	"banyan/model"
)

func FuzzTagsOf(f *testing.F) {
	position := LocationExtra(model.Location{Latitude: 1, Known: true})
	for extra, want := range map[string]string{
		position + TagsExtra("a=1\nb=2"): "a=1, b=2", position: "", TagsExtra("path=/x"): "", TagsExtra("a=\nb=2"): "b=2", TagsExtra("a=1")[:4]: "",
	} {
		if got := TagsOf(extra).String(); got != want {
			f.Errorf("%q: got %q, want %q", extra, got, want)
		}
		f.Add(extra)
	}
	f.Fuzz(func(t *testing.T, extra string) {
		if tags := TagsOf(extra); tags.Check() != nil || len(tags) > model.MaxTags {
			t.Errorf("%q gives %v", extra, tags)
		}
	})
}

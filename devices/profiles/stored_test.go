package profiles

import (
	"context"
	"slices"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"
)

func TestRunReportsAStoredProfileOnlyWhenItIsReparsed(t *testing.T) {
	for externalChanged, want := range map[bool][]string{false: nil, true: {"meter"}} {
		synctest.Test(t, func(t *testing.T) {
			r, err := NewRegistry(Config{Checks: checks, Shipped: fstest.MapFS{"meter.yaml": {Data: []byte(good)}}})
			if err != nil {
				t.Fatal(err)
			}
			r.external = External{Kind: r.named("meter").Kind, Changed: func() bool { return externalChanged }}
			time.AfterFunc(rescanEvery/2, func() {
				if err := r.Store("meter", []byte(good)); err != nil {
					t.Error(err)
				}
			})

			ctx, cancel := context.WithTimeout(t.Context(), rescanEvery*3/2)
			defer cancel()
			var got []string
			err = r.Run(ctx, func(names []string) { got = append(got, names...) })
			if err != nil || !slices.Equal(got, want) {
				t.Errorf("Run reported %v, want %v: %v", got, want, err)
			}
		})
	}
}

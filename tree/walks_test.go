package tree

import (
	"testing"

	"banyan/model"
)

// TestWatchedWalks checks that a visitor that calls back into the tree is detected even without a
// concurrent change. Other goroutines may call the tree meanwhile.
func TestWatchedWalks(t *testing.T) {
	WatchWalks.Store(true)
	defer WatchWalks.Store(false)
	tr := New(Config{})
	tr.Apply([]Put{put(1, "/a", schemaOf("one", model.TypeString))}, nil)
	for name, call := range map[string]func(){
		"Lookup":     func() { tr.Lookup(model.MustPath("/a")) },
		"Read":       func() { tr.Read(model.Address{Path: model.MustPath("/a"), Name: "v0"}) },
		"Walk":       func() { tr.Walk(model.Root, nil, func(*Context) bool { return true }) },
		"SetOverlay": func() { tr.SetOverlay(Overlay{Path: model.MustPath("/a")}) },
	} {
		visits := 0
		tr.Walk(model.Root, nil, func(*Context) bool {
			visits++
			if name != "SetOverlay" { // which waits for the walk
				done := make(chan struct{})
				go func() { call(); close(done) }()
				<-done
			}
			defer func() {
				if recover() == nil {
					t.Errorf("%s during a walk was not found", name)
				}
			}()
			call()
			return true
		})
		call()
		if visits != 1 {
			t.Errorf("%d visits", visits)
		}
	}
}

package series

import (
	"fmt"
	"testing"

	"banyan/model"
)

func TestManySourcesAreNamedByTheirFolders(t *testing.T) {
	sources := func(format string, n int) (paths []model.Path) {
		for i := range n {
			paths = append(paths, model.MustPath(fmt.Sprintf(format, i)))
		}
		return paths
	}
	seesHall := model.MustPath("/devices/hall").Contains

	for want, given := range map[string][]model.Path{
		"[/devices/hall/d0 /devices/hall/d1]":    append(sources("/devices/hall/d%d", 2), sources("/devices/hall/d%d", 1)...),
		"[/devices/d0 /devices/hall/_all_below]": append(sources("/devices/hall/d%d/port", fewSources), sources("/devices/d%d", 1)...),
		"[/devices/_all_below]":                  sources("/devices/d%d", maxSources+1),
	} {
		if got := fmt.Sprint(Condense(given, seesHall)); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	if got := Condense(sources("/devices/d%d", maxSources), seesHall); len(got) != maxSources {
		t.Errorf("the author would not see their own alert, which names %v", got)
	}
}

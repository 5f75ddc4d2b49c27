package links

import (
	"fmt"
	"testing"

	"banyan/model"
	"banyan/server/internal/core/router"
)

func withMounts(count int) *Links {
	l := &Links{points: map[model.Path]router.MountPoint{}}
	for i := range count {
		path := model.MustPath(fmt.Sprint("/sites/s", i))
		l.points[path] = router.MountPoint{Path: path, Link: path.Base()}
	}
	return l
}

func TestPointOf(t *testing.T) {
	l := withMounts(11)
	for path, want := range map[string]string{"/sites/s1": "s1", "/sites/s10/devices/pump": "s10", "/sites/s11": "", "/sites": "", "/": ""} {
		if p, mounted := l.PointOf(model.MustPath(path)); p.Link != want || mounted != (want != "") {
			t.Errorf("%s: got %q and %v, want %q", path, p.Link, mounted, want)
		}
	}
}

// BenchmarkPointOf should take as long for many mounts as for few: a query calls it for each series.
func BenchmarkPointOf(b *testing.B) {
	for _, count := range []int{20, 200, 2000} {
		b.Run(fmt.Sprint(count), func(b *testing.B) {
			l, path := withMounts(count), model.MustPath(fmt.Sprintf("/sites/s%d/devices/switch/interfaces/1", count/2))
			for b.Loop() {
				l.PointOf(path)
			}
		})
	}
}

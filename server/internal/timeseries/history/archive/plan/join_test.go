package plan

import (
	"fmt"
	"testing"
)

func TestJoins(t *testing.T) {
	const hour, small, budget = 3_600_000, 100 << 10, 1 << 30
	hourly := func(n int, change func(i int, f *File)) (files []File) {
		for i := range n {
			files = append(files, File{Last: int64(i) * 6 * hour, Size: small})
			change(i, &files[i])
		}
		return files
	}

	for name, c := range map[string]struct {
		files []File
		want  string
	}{
		"a day that is not over waits": {hourly(7, func(int, *File) {}), "[[0 1 2 3]]"},
		"large files are written once": {hourly(9, func(_ int, f *File) { f.Size = 2 << 20 }), "[]"},
		"classes stay apart":           {hourly(6, func(i int, f *File) { f.Class = int64(i % 2) }), "[[0 2] [1 3]]"},
		"a damaged file ends a run":    {hourly(5, func(i int, f *File) { f.Apart = i == 2 }), "[[0 1]]"},
		"a short retention":            {hourly(5, func(_ int, f *File) { f.Retention = 48 * hour }), "[[0 1] [2 3]]"},
		"rollups wait for a week":      {hourly(9, func(_ int, f *File) { f.Level = Hours }), "[]"},
	} {
		if got := fmt.Sprint(Joins(c.files, budget)); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

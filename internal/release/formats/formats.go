// Package formats restricts a newly installed version, during its trial period, to the storage
// formats of the previous version, which must be able to open the data after a rollback. It does not
// know what a format means.
package formats

import "sync/atomic"

// Set is what a version can read. Later versions read it as JSON, so fields are only added.
type Set struct {
	Program string              `json:"program"`
	Layouts map[string]int      `json:"layouts"` // the newest of each type of file
	Kinds   map[string][]string `json:"kinds"`   // with their settings
	// Release is Program without its suffix. The first release with trials leaves it out.
	Release string `json:"release,omitempty"`
}

// held applies to the whole process, because a trial ends with a restart.
var held atomic.Pointer[Set]

// Hold restricts the process to a set. It must be called before any data is opened.
func Hold(s *Set) { held.Store(s) }

// Held returns the formats of the version before, or nil outside a trial.
func Held() *Set { return held.Load() }

// Newest returns the layout number to write for a type of file. own is the newest layout that this
// version supports.
func Newest(file string, own int) int {
	if s := Held(); s != nil && s.Layouts[file] > 0 {
		return min(own, s.Layouts[file])
	}
	return own
}

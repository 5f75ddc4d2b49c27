package fleet

import (
	"fmt"
	"time"

	"banyan/model"
)

const (
	// arrivalSuffix ends the key of a target's second record. That record holds when the site received
	// its version, and the time of the site's latest restore at that moment.
	arrivalSuffix = " arrival"
	// clockMargin allows for a site's clock being ahead when it made a backup.
	clockMargin = 5 * time.Minute
)

// versionAt returns the version that a site last received, or "".
func (r *reconciler) versionAt(t target, records map[string]string) string {
	if version, changed := records[t.key()]; changed {
		return version
	}
	return r.applied[t.key()]
}

// hasVersion reports whether a site has received an assignment's current version, and has not lost
// it through a restore from an earlier backup. Such a loss is not drift, because nobody at the site
// chose it.
func (r *reconciler) hasVersion(a *assignment, s *site, records map[string]string) bool {
	key := target{a.id, s.Node}.key()
	if r.versionAt(target{a.id, s.Node}, records) != a.version {
		records[key+arrivalSuffix] = ""
		return false
	}

	restored := r.variable(a.author.Principal, &s.system, "restored")
	backup := r.variable(a.author.Principal, &s.system, "restored_backup")
	var arrived, restoredBefore int64
	_, unrecorded := fmt.Sscan(r.applied[key+arrivalSuffix], &arrived, &restoredBefore)
	restoredSince := restored.Quality.Level == model.Good && int64(restored.Value.Time()) != restoredBefore

	switch {
	case restored.Source == 0: // it is hidden, or has yet to arrive
	case unrecorded != nil:
		records[key+arrivalSuffix] = fmt.Sprint(int64(model.TimeOf(r.cfg.Now())), int64(restored.Value.Time()))
	case restoredSince && backup.Value.Time() < model.Time(arrived)+model.Time(clockMargin):
		records[key] = ""
		records[key+arrivalSuffix] = ""
		return false
	}
	return true
}

package transfer

import "time"

// returning is how far a copied series has caught up after a time in which its job did not follow it,
// as when it was not exported. The revisions of that time have passed it by, so without them the
// copy would keep values that the owner has since corrected or deleted.
type returning uint8

const (
	notReturning returning = iota
	returned               // the next pass has to go back to its revisions
	replaying              // the source lists revisions again for its sake
)

// replayMargin allows for an owner whose clock is behind the times of its samples.
const replayMargin = 5 * time.Minute

// replayForReturned takes a source back to the time when the copies of its returned series end. The
// number of a revision is at least the time of the change.
func (src *source) replayForReturned() {
	caughtUp := src.asked.Revision >= src.replayUntil
	seen := max(src.asked.Revision, src.replayUntil)
	for _, c := range src.contexts {
		for _, s := range c.series {
			if s.returning == replaying && caughtUp {
				s.returning = notReturning
			}
			if s.returning == returned {
				since := time.UnixMilli(max(s.tail.Time, s.tail.Through)).Add(-replayMargin).UnixMicro()
				s.returning, src.replayUntil = replaying, seen
				src.asked.Revision = min(src.asked.Revision, max(1, since))
			}
		}
	}
}

// hasSeen reports whether a series has had a revision before the source went back for others.
func (src *source) hasSeen(s *followed, r *Revision) bool {
	return s.returning != replaying && r.Number <= src.replayUntil
}

package transfer

import "time"

// replayState is the progress of a copied series that is selected again after a break, for example
// because it was not exported for a while. The series has missed the revisions of that time. Unless
// they are replayed, the copy retains values that the owner has since corrected or deleted.
type replayState uint8

const (
	noReplay     replayState = iota
	replayNeeded             // the next pass has to go back to the revisions that it missed
	replaying                // the source is listing old revisions again for this series
)

// replayMargin allows for an owner whose clock is behind the times of its samples.
const replayMargin = 5 * time.Minute

// startReplay rewinds the source's revision number to the end of the copy of each series that needs
// a replay. This works because a revision's number is at least the time of the change.
func (src *source) startReplay() {
	caughtUp := src.query.Revision >= src.replayUntil
	seen := max(src.query.Revision, src.replayUntil)
	for _, c := range src.contexts {
		for _, s := range c.series {
			if s.replay == replaying && caughtUp {
				s.replay = noReplay
			}
			if s.replay == replayNeeded {
				since := time.UnixMilli(max(s.tail.Time, s.tail.Through)).Add(-replayMargin).UnixMicro()
				s.replay, src.replayUntil = replaying, seen
				src.query.Revision = min(src.query.Revision, max(1, since))
			}
		}
	}
}

// hasSeen reports whether a series already got a revision that is being replayed for other series.
func (src *source) hasSeen(s *trackedSeries, r *Revision) bool {
	return s.replay != replaying && r.Number <= src.replayUntil
}

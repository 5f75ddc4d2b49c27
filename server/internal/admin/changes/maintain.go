package changes

import (
	"context"
	"slices"
	"time"

	"banyan/internal/sys/diskspace"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/releases"
	"banyan/store"
)

const (
	extentSpace, extentKey = "changes-state", "extent"

	maintainEvery = 10 * time.Minute
	// deletesPerCommit keeps a commit of deletions from delaying those of users for long.
	deletesPerCommit = 2000
)

// extent records since when the log is complete.
type extent struct {
	Since model.Time `json:"since,omitempty"`
	Cause string     `json:"cause,omitempty"` // of the gap before Since
	// Paused means that the gap has not ended.
	Paused bool `json:"paused,omitempty"`
}

// cutoff returns the time before which changes have expired.
func (s *Service) cutoff() model.Time {
	return model.TimeOf(s.cfg.Cutoff(s.cfg.SystemSetting(settingKeep).Duration()))
}

func (s *Service) start(ctx context.Context) error {
	stored, found, err := s.cfg.Store.Record(ctx, extentSpace, extentKey)
	if err != nil {
		return err
	}
	s.mu.Lock()
	if !found || decode(stored, &s.extent) != nil {
		s.extent = extent{Cause: causeNotRecorded, Paused: !s.cfg.Releases.History().Reached(releases.Format6).IsZero()}
	}
	s.mu.Unlock()

	number := uint64(1)
	err = s.log.oldestFirst(ctx, func(_ string, at slot, size int) error {
		number = at.number
		s.size.Add(sizeOf(1, size))
		return nil
	})
	if err != nil {
		return err
	}
	s.maxBytes.Store(s.cfg.SystemSetting(settingKeepBytes).Int64())
	s.number.Store(number)
	return s.exports.start(ctx)
}

// isRecording reports whether changes are recorded now, and notes when that begins or ends.
func (s *Service) isRecording() bool {
	if s.number.Load() == 0 {
		return false
	}
	cause := s.whyPaused()

	s.mu.Lock()
	defer s.mu.Unlock()
	next := s.extent
	switch {
	case cause != "":
		next.Cause, next.Paused = cause, true
	case next.Paused:
		next.Since, next.Paused = s.now(), false
	}
	if next != s.extent {
		s.extent, s.unsaved = next, true
		controller.Signal(s.wake)
	}
	return cause == ""
}

// whyPaused returns the cause of the gap that changes fall into now, or "".
func (s *Service) whyPaused() string {
	if !s.cfg.Releases.AllRun(releases.Format6) { // an older release would neither record them nor delete replaced secrets
		return causeNotRecorded
	}
	if disk := diskspace.Of(s.cfg.Dir); disk.Free < disk.Reserve() { // the reserve is for alerts and the settings themselves
		return causeDiskFull
	}
	return ""
}

// maintain deletes expired and excess records, and saves the export history and the extent.
func (s *Service) maintain(ctx context.Context) error {
	ticker := time.NewTicker(maintainEvery)
	defer ticker.Stop()
	for {
		s.isRecording()
		for _, job := range []func(context.Context) error{s.exports.save, s.expireSecrets, s.trim, s.saveExtent} {
			if err := job(ctx); err != nil && ctx.Err() == nil {
				s.cfg.Log.Warn("the stored changes could not be maintained", "error", err)
			}
		}
		select {
		case <-ticker.C:
		case <-s.wake:
		case <-ctx.Done():
			return nil
		}
	}
}

func (s *Service) saveExtent(ctx context.Context) error {
	s.mu.Lock()
	current, unsaved := s.extent, s.unsaved
	s.mu.Unlock()
	if !unsaved {
		return nil
	}

	err := s.commit(ctx, store.PutRecord{Space: extentSpace, Key: extentKey, Value: encode(current)})
	s.mu.Lock()
	defer s.mu.Unlock()
	s.unsaved = err != nil || s.extent != current
	return err
}

func (s *Service) commit(ctx context.Context, changes ...store.Change) error {
	if len(changes) == 0 {
		return nil
	}
	_, err := s.cfg.Commits.Do(ctx, store.Commit{Class: store.ClassSettings, Changes: changes})
	return err
}

// expireSecrets deletes the expired secrets, and also the oldest ones while all together exceed the
// size limit of the log.
func (s *Service) expireSecrets(ctx context.Context) error {
	s.rewriting.Lock()
	defer s.rewriting.Unlock()

	var deletions [][]store.Change
	now, space := s.now(), s.maxBytes.Load()
	err := s.secrets.newestFirst(ctx, func(at slot, document []byte) error {
		space -= sizeOf(1, len(document))
		if space < 0 || secretsExpired(at, now) {
			deletions = append(deletions, s.secrets.delete(at, len(document)))
		}
		return nil
	})
	if err != nil {
		return err
	}
	for some := range slices.Chunk(deletions, deletesPerCommit) {
		if err := s.commit(ctx, slices.Concat(some...)...); err != nil {
			return err
		}
	}
	return nil
}

// trim deletes the oldest commits: those that have expired, and enough to make a full log a tenth smaller.
func (s *Service) trim(ctx context.Context) error {
	s.rewriting.Lock()
	defer s.rewriting.Unlock()

	var excess int64
	if limit := s.maxBytes.Load(); s.size.Load() > limit {
		excess = s.size.Load() - limit*9/10
	}
	for cutoff := s.cutoff(); ; {
		var deletions []store.Change
		var last slot
		var freed int64
		err := s.log.oldestFirst(ctx, func(key string, at slot, size int) error {
			isDue := at.time < cutoff || freed < excess
			if at != last && (!isDue || len(deletions) >= deletesPerCommit) {
				return errStopVisit
			}
			deletions = append(deletions, store.DeleteRecord{Space: logSpace, Key: key})
			last = at
			freed += sizeOf(1, size)
			return nil
		})
		if err != nil || len(deletions) == 0 {
			return err
		}

		if last.time >= cutoff {
			deletions = append(deletions, s.noteTrimmed(last.time))
		}
		if err := s.commit(ctx, deletions...); err != nil {
			return err
		}
		s.size.Add(-freed)
		excess -= freed
	}
}

// noteTrimmed notes that changes up to a time are deleted early, and returns the change that stores it.
func (s *Service) noteTrimmed(until model.Time) store.Change {
	s.mu.Lock()
	defer s.mu.Unlock()
	if until > s.extent.Since && !s.extent.Paused {
		s.extent.Since, s.extent.Cause = until, causeTrimmed
	}
	return store.PutRecord{Space: extentSpace, Key: extentKey, Value: encode(s.extent)}
}

// ownGap returns the gap in this node's log after the time since, if there is one.
func (s *Service) ownGap(since model.Time) (gap, bool) {
	s.isRecording()
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.extent.Paused && s.extent.Cause == causeDiskFull:
		return gap{Node: s.cfg.Name, Cause: causeDiskFull}, true
	case s.extent.Paused:
		return gap{Node: s.cfg.Name, Cause: causePaused}, true
	}
	return gap{Node: s.cfg.Name, Cause: s.extent.Cause, Until: s.extent.Since}, s.extent.Since > max(since, s.cutoff())
}

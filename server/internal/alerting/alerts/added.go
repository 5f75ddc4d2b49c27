package alerts

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"banyan/devices"
	"banyan/model"
	"banyan/profiles"
	"banyan/server/internal/alerting/alerts/builtin"
	"banyan/server/internal/core/controller"
	"banyan/store"
)

// LabelAfterUpgrade marks an alert that a new built-in definition, or a new finding of an older one, has
// raised soon after the upgrade that brought it. Such an alert starts no task, because no task was
// written with it in mind.
const LabelAfterUpgrade = "after_upgrade"

const (
	// spaceAdded says when an upgrade brought each of builtin.Added and builtin.Extended, by its name.
	spaceAdded = "alerts-added"
	// addedDetected stands there for the checks that are marked as Detected.
	addedDetected = "detected-checks"
	// newFor is how long such a definition counts as new.
	newFor = 24 * time.Hour
	// summarizedFor outlasts the longest delay of a built-in check.
	summarizedFor = 20 * time.Minute
	// addedSeconds stands in spaceAdded for comparisons of durations with numbers, which never held in release 0.4.0.
	addedSeconds = "seconds"
)

// noteAdded loads until when the added definitions are new, which begins with the first start that has them.
func (s *Service) noteAdded(ctx context.Context) error {
	if s.Origin == controller.OriginNew {
		return nil
	}

	s.newUntil = map[string]model.Time{}
	for _, name := range slices.Concat(builtin.Added, []string{addedSeconds, addedDetected, devices.KindAvailability, profiles.CheckCertificateChain}, slices.Sorted(maps.Keys(builtin.Extended))) {
		value, found, err := s.Store.Record(ctx, spaceAdded, name)
		if err != nil {
			return err
		}

		var since time.Time
		if !found || since.UnmarshalText(value) != nil {
			since = s.Now()
			put := store.PutRecord{Space: spaceAdded, Key: name, Value: []byte(since.Format(time.RFC3339))}
			_, err := s.Commits.Do(ctx, store.Commit{Class: store.ClassSettings, Changes: []store.Change{put}})
			if err != nil && model.KindOf(err) != model.KindExhausted { // a node with a full disk must still start
				return err
			}
		}
		s.newUntil[name] = model.TimeOf(since.Add(newFor))
	}
	return nil
}

// followsUpgrade reports whether an alert of a built-in definition gets LabelAfterUpgrade.
func (c *Config) followsUpgrade(definition, value string) bool {
	isNew := model.TimeOf(c.Now()) < c.newUntil[definition]
	return isNew && strings.HasPrefix(value, builtin.Extended[definition])
}

// upgradeMark returns the value of an alert's LabelAfterUpgrade, or "" for none. Routes collect those
// with the value "summary".
func (e *engine) upgradeMark(in *instance, value string) string {
	novelty := e.noveltyOf(in)
	switch {
	case e.isSummarized(novelty) && !e.isFreshOutage(in):
		return "summary"
	case e.followsUpgrade(novelty, ""), e.followsUpgrade(in.def.builtin, value):
		return "true"
	}
	return ""
}

// externalMark is upgradeMark for an alert that is handed to a built-in definition, and has had a mark or "".
func (c *Config) externalMark(definition, had string) string {
	switch {
	case !c.followsUpgrade(definition, ""):
		return ""
	case had != "":
		return had
	case definition == builtin.SenderProblem && c.isSummarized(definition):
		return "summary"
	}
	return "true"
}

func (c *Config) isSummarized(novelty string) bool {
	return c.Now().Before(c.newUntil[novelty].Std().Add(summarizedFor - newFor))
}

// isFreshOutage reports whether an MQTT device has failed since the upgrade, which cannot wait for a summary.
func (e *engine) isFreshOutage(in *instance) bool {
	return in.kind == devices.KindAvailability && e.latest(in.path, devices.VariableWasSteady).Value.Equal(model.Bool(true))
}

// noveltyOf returns the record in spaceAdded for a clone, a check, an MQTT device, or a user's definition from before the start,
// that could not raise its alert in release 0.4.0. It is empty for all others.
func (e *engine) noveltyOf(in *instance) string {
	switch when := in.def.when; {
	case in.def.builtin == builtin.NodeCloned:
		return builtin.NodeCloned
	case in.kind == devices.KindAvailability:
		return devices.KindAvailability
	case in.check != nil && in.check.Detected:
		return addedDetected
	case in.check != nil && in.check.Name == profiles.CheckCertificateChain:
		return profiles.CheckCertificateChain
	case in.check != nil, !in.def.loaded, when == nil:
	case e.followsUpgrade(addedSeconds, "") && when.NeedsSeconds(e.inputOf(in, when.Vars, when.Settings)):
		return addedSeconds
	}
	return ""
}

// AddedAtThisStart reports whether this is the first start after the upgrade that brought a built-in definition.
func (s *Service) AddedAtThisStart(definition string) bool {
	return s.newUntil[definition] >= model.TimeOf(s.Started.Add(newFor))
}

package coverage

import (
	"maps"
	"slices"

	"banyan/devices"
	"banyan/internal/rest"
	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/core/subjects"
	"banyan/server/internal/serving/catalog/inventory"
)

// addTopics notes what this node watches of the MQTT devices of a broker.
func (v *survey) addTopics(broker *entry, w *alerts.Watch) {
	for _, path := range slices.SortedFunc(maps.Keys(w.Topics), model.Path.Compare) {
		watch := w.Topics[path]
		t := topic{Checks: watch.Checks, Definitions: v.countVisible(watch.Definitions)}
		t.Path, _ = broker.Path.Below(path)
		t.Silence = !watch.Unnoticed.IsRoot() && t.Checks+t.Definitions > 0
		t.Blind = !watch.Blind.IsRoot() && t.Checks+t.Definitions > 0
		if t.Checks+t.Definitions > 0 {
			broker.Topics = append(broker.Topics, t)
		}
	}
}

// mqttDevices returns a row for each MQTT device of a broker, and records their holes.
func (j *evaluator) mqttDevices(broker *entry, brokerRow *rest.CoverageEntry) (rows []rest.CoverageEntry) {
	byPath := map[model.Path][]topic{}
	for _, t := range broker.Topics {
		path := join(broker.Path, t.Path)
		byPath[path] = append(byPath[path], t)
	}

	found := inventory.NewReader(j.Tree, j.decider, j.who, subjects.IsDevice).MQTTDevices(broker.Path)
	j.addLoneTopics(found, byPath)
	for _, path := range slices.SortedFunc(maps.Keys(found), model.Path.Compare) {
		c, _ := j.Tree.Lookup(path)
		row := *brokerRow
		row.Path = path.String()
		row.Label = c.Label
		row.Checks = 0
		row.Definitions = 0

		silent, blind := false, false
		for _, context := range found[path].Topics {
			for _, t := range byPath[context] {
				row.Checks += t.Checks
				row.Definitions += t.Definitions
				silent = silent || t.Silence
				blind = blind || t.Blind
			}
		}
		isWatched := row.Checks+row.Definitions > 0
		watched := evidence{Covered: isWatched && !silent && !blind}
		switch {
		case blind:
			watched.Problem = note{Cause: causeBlind}
		case silent:
			watched.Problem = note{Cause: causeSilence}
		case !isWatched:
			watched.Doubt = broker.Watched.Doubt
		}
		row.Watched = j.evaluate(broker, path, aspectWatched, watched, causeOnlyReachability)

		// The loss of such a device shows only through a last will or a blind limit.
		status, _ := path.Child(devices.SegmentAvailability)
		switch {
		case (silent || !isWatched) && !j.Router.Has(status):
			unnoticed := evidence{Problem: note{Cause: causeNoAvailability}, Doubt: broker.Watched.Doubt}
			row.Notified = j.evaluate(broker, path, aspectNotified, unnoticed, "")
			row.Receivers = nil
		case brokerRow.Notified != stateAccepted:
			j.notified(broker, path, &row)
		}
		rows = append(rows, row)
	}
	return rows
}

// addLoneTopics lets a topic with a hole stand for itself if it belongs to no device, as with discover=false.
func (j *evaluator) addLoneTopics(found map[model.Path]*inventory.MQTTDevice, watched map[model.Path][]topic) {
	lone := maps.Clone(watched)
	for _, device := range found {
		for _, path := range device.Topics {
			delete(lone, path)
		}
	}
	for path, tiers := range lone {
		if _, visible := j.visible(path); !visible || !slices.ContainsFunc(tiers, func(t topic) bool { return t.Silence || t.Blind }) {
			continue
		}
		if found[path] == nil {
			found[path] = &inventory.MQTTDevice{}
		}
		found[path].Topics = append(found[path].Topics, path)
	}
}

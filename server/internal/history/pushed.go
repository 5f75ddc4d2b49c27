package history

import (
	"encoding/json"

	"banyan/server/internal/history/archive"
	"banyan/tree"
)

// SettingLabels holds the labels of a pushed series. No metric's name has a dot.
const SettingLabels = "series.labels"

// PushedLabels returns the labels that a series was pushed with, and nil for any other context.
func PushedLabels(c *tree.Context) (labels map[string]string) {
	if c.Schema.Kind == archive.KindReceived {
		_ = json.Unmarshal([]byte(c.SettingNamed(SettingLabels).Text()), &labels) // a provider may send anything
	}
	return labels
}

package history

import "encoding/json"

// SettingTwins is the setting of a series with a standard name that holds its Twins, in JSON.
const SettingTwins = "series.twins"

// Twins belongs to a series with a standard name. It names the sibling series that hold its samples
// from the times when standard_names was off.
type Twins struct {
	Segments []string `json:"segments"` // the last segments of their paths
	First    int64    `json:"first"`    // when the setting was first switched, in Unix milliseconds
	Last     int64    `json:"last"`
	Current  string   `json:"current,omitempty"` // the segment that is written since then, if any
}

// TwinsOf returns the content of SettingTwins.
func TwinsOf(text string) (t Twins) {
	if text != "" {
		_ = json.Unmarshal([]byte(text), &t) // a provider may send anything
	}
	return t
}

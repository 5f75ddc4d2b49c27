package history

import "encoding/json"

// SettingTwins is the setting of a series with a standard name that holds its Twins, in JSON.
const SettingTwins = "series.twins"

// Twins names the series that have the samples of one with a standard name from the times when
// standard_names was off.
type Twins struct {
	Segments []string `json:"segments"` // the ends of their paths, which are beside its own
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

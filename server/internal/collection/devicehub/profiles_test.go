package devicehub

import "testing"

func TestNamesProfile(t *testing.T) {
	for setting, want := range map[string]bool{"": false, "ups": true, "cisco, ups": true, "apc-ups": false} {
		if got := namesProfile(setting, []string{"pump", "ups"}); got != want {
			t.Errorf("a change of pump and ups restarts a device with profile=%q: %v", setting, got)
		}
	}
}

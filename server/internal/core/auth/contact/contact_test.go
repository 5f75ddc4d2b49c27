package contact

import (
	"strings"
	"testing"
	"time"
)

func cardOf(settings map[string]string) (*Card, error) {
	return Parse(func(name string) string { return settings[name] })
}

func TestAnAddressIsOneRecipient(t *testing.T) {
	for medium, others := range map[Medium][]string{
		Email: {"A <a@example.com>", "a%example.org@example.com", "all:;"}, Phone: {"0301234", "+1555&To=+1666"},
		XMPP: {"a@example.com/x", "a'><b@example.com"}, Telegram: {"-100123", "@everyone"}, Ntfy: {"../x", "a?email=b"},
	} {
		good := medium.Example()
		if c, err := cardOf(map[string]string{string(medium): good}); err != nil || c.Addresses[medium] != good {
			t.Errorf("%s: %v", good, err)
		}
		for _, bad := range append(others, good+","+good, good+" "+good, good+"\n", good+"\r\nBcc: b@example.com", good+strings.Repeat("1", maxBytes)) {
			if _, err := cardOf(map[string]string{string(medium): bad}); err == nil {
				t.Errorf("%s accepts %q", medium, bad)
			}
		}
	}
}

func TestQuietHoursFollowTheUsersClock(t *testing.T) {
	c, err := cardOf(map[string]string{SettingQuietHours: "22:00-07:00", SettingTimezone: "Europe/Berlin"})
	if err != nil {
		t.Fatal(err)
	}
	winter := time.Date(2026, 3, 28, 5, 30, 0, 0, time.UTC)
	if !c.Quiet(winter) || c.Quiet(winter.AddDate(0, 0, 1)) || new(Card).Quiet(winter) {
		t.Error("05:30 UTC must be quiet in winter only, and only with quiet hours")
	}
}

func FuzzAddress(f *testing.F) {
	f.Add("a@example.com")
	f.Fuzz(func(t *testing.T, address string) {
		for _, m := range media {
			if _, err := cardOf(map[string]string{string(m.Medium): address}); err == nil && strings.ContainsAny(address, ",;<>\"/ \r\n\x00") {
				t.Errorf("%s accepts %q", m.Medium, address)
			}
		}
	})
}

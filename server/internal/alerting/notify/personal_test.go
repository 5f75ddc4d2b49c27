package notify

import (
	"slices"
	"strings"
	"testing"
)

func TestPersonalMailGoesToTheUserAlone(t *testing.T) {
	pairs, next := startSMTP(t, "none")
	c := mustChannel(t, KindEmail, append(pairs, "personal=true")...).to("o'neil@example.com")
	if _, refused := c.attempt(t.Context(), sample("n1", "hq", eventRaised, "critical", "hot", noon)); refused != nil {
		t.Fatal(refused)
	}
	if m := next(); !slices.Equal(m.To, []string{"o'neil@example.com"}) || strings.Contains(m.Headers["To"], "ops@") {
		t.Errorf("%+v", m)
	}
}

func TestPersonalPresetsNeedNoRecipient(t *testing.T) {
	n := sample("n1", "hq", eventRaised, "critical", "hot", noon)
	for want, pairs := range map[string][]string{
		`"topic":"4711"`:   {"preset=ntfy"},
		`"chat_id":"4711"`: {"preset=telegram", "token=bot"},
		`To=4711`:          {"preset=twilio", "from=Banyan", "username=AC" + strings.Repeat("0", 32), "password=secret"},
	} {
		c := mustChannel(t, KindWebhook, append(pairs, "personal=true", "url=https://service.invalid")...)
		if _, body, err := c.to("4711").preview(n); err != nil || !strings.Contains(body, want) || !c.onlyPersonal {
			t.Errorf("%s is not in %s: %v", want, body, err)
		}
	}
	if _, err := newChannel(KindWebhook, settingsWith(t, KindWebhook, "personal=true", "preset=slack", "url=https://service.invalid")); err == nil {
		t.Error("a Slack channel can be personal")
	}
}

package transport

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"banyan/model"
	"banyan/server/internal/alerting/notify/message"
)

// mockNtfy publishes as ntfy does, below a prefix: JSON at the root, and any body at a topic. It
// reports "TOPIC: MESSAGE".
func mockNtfy(t *testing.T, prefix string, published chan<- string) string {
	mux := http.NewServeMux()
	mux.HandleFunc("POST "+prefix+"/{$}", func(w http.ResponseWriter, r *http.Request) {
		var m struct{ Topic, Message string }
		if json.NewDecoder(r.Body).Decode(&m) != nil || m.Topic == "" {
			w.WriteHeader(http.StatusBadRequest)
			return
		}
		published <- m.Topic + ": " + m.Message
		_, _ = io.WriteString(w, `{"id":"x","event":"message"}`)
	})
	mux.HandleFunc("POST "+prefix+"/{topic}", func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		published <- r.PathValue("topic") + ": " + string(body)
		_, _ = io.WriteString(w, `{"id":"x","event":"message"}`)
	})

	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	return server.URL
}

func TestNtfyReachesItsTopic(t *testing.T) {
	t.Parallel()
	const asJSON, asText = `{"message": "{{.Text}}!"}`, "{{.Text}}!"
	for name, c := range map[string]struct{ prefix, path, to, template, want string }{
		"topic in url":                   {"", "/plant", "", "", "plant: hot"},
		"topic in url, with a slash":     {"", "/plant/", "", "", "plant: hot"},
		"topic in to":                    {"", "", "plant", "", "plant: hot"},
		"topic in both":                  {"", "/plant", "plant", "", "plant: hot"},
		"two topics":                     {"", "/office", "plant", "", ""},
		"prefix, topic in url":           {"/ntfy", "/ntfy/plant", "", "", "plant: hot"},
		"prefix, topic in to":            {"/ntfy", "/ntfy", "plant", "", "plant: hot"},
		"prefix, topic in both":          {"/ntfy", "/ntfy/plant", "plant", "", "plant: hot"},
		"prefix with the topic's name":   {"/ntfy", "/ntfy/", "ntfy", "", "ntfy: hot"},
		"JSON template, topic in url":    {"", "/plant", "", asJSON, "plant: hot!"},
		"JSON template, topic in to":     {"", "", "plant", asJSON, "plant: hot!"},
		"JSON template with a topic":     {"", "/plant", "", `{"topic": "{{.Severity}}", "message": "m"}`, "critical: m"},
		"text template, topic in url":    {"", "/plant", "", asText, "plant: hot!"},
		"text template, prefix and both": {"/ntfy", "/ntfy/plant", "plant", asText, "plant: hot!"},
	} {
		t.Run(name, func(t *testing.T) {
			published := make(chan string, 1)
			settings := map[string]string{
				SettingPreset: "ntfy", SettingURL: mockNtfy(t, c.prefix, published) + c.path, SettingTo: c.to,
				SettingTemplate: c.template, SettingContentType: MediaJSON,
			}
			if c.template == asText {
				settings[SettingContentType] = "text/plain"
			}
			sender, err := NewWebhook(func(name string) model.Value { return model.String(settings[name]) })
			if err != nil {
				t.Fatal(err)
			}

			n := message.Sample("n1", "hq", message.EventRaised, "critical", "hot", noon)
			n.Text = "hot"
			_, err = sender.Send(t.Context(), n)
			close(published)

			if got := <-published; got != c.want {
				t.Errorf("ntfy published %q, want %q (%v)", got, c.want, err)
			}
			if failed := err != nil && strings.Contains(err.Error(), "404"); failed != (c.want == "") {
				t.Errorf("the outcome is %v", err)
			}
		})
	}
}

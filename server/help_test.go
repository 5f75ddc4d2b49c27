package server

import (
	"net/http"
	"path/filepath"
	"testing"

	"banyan/internal/help"
	"banyan/internal/testing/needs"
	"banyan/server/internal/alerting/alerts/builtin"
	"banyan/server/internal/core/config"
)

func TestEveryKindAndBuiltInAlertHasHelp(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	var topics []string
	for kind := range startConsoleNode(t).kinds {
		topics = append(topics, "kind/"+kind)
	}
	for name := range builtin.Definitions {
		topics = append(topics, "alert/"+name)
	}

	for _, topic := range topics {
		if !help.HasTopic(topic) {
			t.Errorf("add %s to internal/help/topics.go", topic)
		}
	}
}

func TestManualIsPublicAndRateLimited(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "node")
	made, err := Init(t.Context(), dir, "berlin", nil)
	if err != nil {
		t.Fatal(err)
	}
	anonymous := &tab{running: runNodeWith(t, dir, made.Password, func(c *config.Config) {
		c.Console = http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})
	})}

	anonymous.expect(http.StatusOK, "GET", "/help", "")
	anonymous.expect(http.StatusOK, "GET", "/help/guides/backup", "")

	for range 1000 {
		response := anonymous.open("GET", "/help/?q=backup", "") //nolint:bodyclose // closed with the test
		if response.StatusCode == http.StatusTooManyRequests {
			return
		}
	}
	t.Error("searches without a login are not rate-limited")
}

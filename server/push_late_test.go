package server

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/auth"

	"github.com/coder/websocket"
)

func TestHeavyLateReadingsByPush(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n, now := startNode(t), time.Now().Truncate(time.Second)
	createFromText(t, n.Node, "/profiles/tank", "device-profile", "source=kind: push\noptions: {time: $.ts}\npoints:\n  level: {path: $.level}\n")
	createFromText(t, n.Node, "/history/tank", "history-policy", "paths=/devices/tank", "retention=24h", "rollup_retention=48h")
	createFromText(t, n.Node, "/devices/tank", "push", "profile=tank", "stale_after=1h")
	const target = "/v1/push?path=/devices/tank"
	reading := func(ago int) string { return fmt.Sprintf(`{"ts":%d,"level":%d}`, now.Unix()-int64(ago), ago) }
	var backlog []string
	for ago := 6000; ago > 3000; ago-- {
		backlog = append(backlog, reading(ago))
	}
	n.pushed(target, n.token, reading(1), "204")
	for range 2 {
		n.pushed(target, n.token, strings.Join(backlog, "\n"), "204")
	}
	n.pushed(target, n.token, reading(-3600), "400 ")
	n.pushed(target, n.token, reading(49*3600), "400 ")

	transport := &http.Transport{TLSClientConfig: n.client.Transport.(*http.Transport).TLSClientConfig.Clone()}
	transport.TLSClientConfig.NextProtos = nil
	conn, _, err := websocket.Dial(t.Context(), n.url()+target+"&ack=true", &websocket.DialOptions{ //nolint:bodyclose // the library does
		HTTPClient: &http.Client{Transport: transport}, HTTPHeader: http.Header{"Authorization": {"Bearer " + n.token}},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.CloseNow() }()
	for ago := 2; ago <= 500; ago++ {
		_ = conn.Write(t.Context(), websocket.MessageText, []byte(reading(ago))) // a failure shows in the answer
	}
	for number := 1; number < 500; number++ {
		if _, answer, err := conn.Read(t.Context()); strings.TrimSpace(string(answer)) != fmt.Sprintf(`{"message":%d}`, number) {
			t.Fatalf("answer %d is %s, %v", number, answer, err)
		}
	}

	ctx := auth.WithCaller(t.Context(), auth.Caller{Principal: administrator})
	past, err := n.history.History(ctx, &apiv1.HistoryRequest{Address: "/devices/tank:level", From: now.Add(-72 * time.Hour).Format(time.RFC3339)})
	if err != nil || len(past.GetSamples()) != 3500 {
		t.Fatalf("history has %d samples, want 3500: %v", len(past.GetSamples()), err)
	}
	for _, s := range past.GetSamples() {
		at, _ := time.Parse(time.RFC3339, s.GetTime())
		if s.GetQuality() != "good" || now.Sub(at).Seconds() != s.GetValue().GetNumberValue() {
			t.Fatalf("%v is not good, or not at its own time", s)
		}
	}
	live, _ := n.tree.Read(model.Address{Path: model.MustPath("/devices/tank"), Name: "level"})
	if live.Sample.Value.Float64() != 1 || live.Sample.Quality != model.QualityGood {
		t.Errorf("the live value is %v", live.Sample)
	}
}

package server

import (
	"os/exec"
	"strings"
	"testing"

	"banyan/access"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
	"banyan/model"
)

// TestOddLinesOverHTTP sends a batch of over 4 MiB twice, with one key.
func TestOddLinesOverHTTP(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	empty := model.Event{Name: "log"}
	batch := strings.Join([]string{
		`{"message":"cut`,
		`{"message":"` + strings.Repeat("x", model.MaxEventBytes-empty.Size()) + `"}`, // the log refuses it once it has a source
		`{"message":"shipped","name":"quarantined","path":"/system","log":"alert"}`,
		strings.Repeat(" ", 5<<20),
		`{"MESSAGE":"shipped"}`,
	}, "\n")
	for range 2 {
		if _, answer, err := n.postWithKey("/v1/events", "batch-1", batch); !strings.HasPrefix(answer, `{"kept":2,"quarantined":2,`) {
			t.Fatalf("%s, %v", answer, err)
		}
	}

	log := n.logs.All[model.LogEvent]
	held, err := log.InQuarantine(t.Context())
	if stored := n.countEvents("shipped"); stored != 2 || len(held) != 2 {
		t.Fatalf("%d are stored and %d quarantined: %v", stored, len(held), err)
	}
	if !strings.Contains(held[0].Message, "the log refuses it") {
		t.Error(held[0].Message)
	}
	if _, err := log.Retry(t.Context(), held[1].Context, held[1].Key, access.Principal{}); err == nil || !strings.Contains(err.Error(), "a producer's record") {
		t.Errorf("the retry ended with %v", err)
	}
}

func TestOddLineOverMQTT(t *testing.T) {
	needs.Program(t, "mosquitto_pub")
	t.Parallel()
	n, port := startNamed(t, "site"), porttest.ReservePort(t)
	n.ok(n.token, "create /devices/broker mqtt-broker", "listen=127.0.0.1:"+port)
	n.until("/devices/broker:state", "ok")

	token := n.senderToken("admin", "shipper")
	lines := `{"message":"cut` + "\n" + `{"message":"shipped","name":"Corner Shop"}`
	publish := exec.CommandContext(t.Context(), "mosquitto_pub", "-h", "127.0.0.1", "-p", port, "-V", "5", "-q", "1", "-u", "any", "-P", token, "-t", "banyan/events/system", "-m", lines)
	if out, err := publish.CombinedOutput(); err != nil || len(out) > 0 {
		t.Fatalf("%v: %s", err, out)
	}
	held, err := n.logs.All[model.LogEvent].InQuarantine(t.Context())
	if stored := n.countEvents("shipped"); stored != 1 || len(held) != 1 {
		t.Errorf("%d are stored and %d quarantined: %v", stored, len(held), err)
	}
}

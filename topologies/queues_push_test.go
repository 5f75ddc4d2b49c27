package topologies

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"banyan/internal/testing/needs"
)

func TestQueuePushes(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	var mu sync.Mutex
	var seen []string
	receiver := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		mac := hmac.New(sha256.New, []byte("key"))
		fmt.Fprintf(mac, "%s.%s.%s", r.Header.Get("Webhook-Id"), r.Header.Get("Webhook-Timestamp"), body)
		if r.Header.Get("Webhook-Signature") != "v1,"+base64.StdEncoding.EncodeToString(mac.Sum(nil)) || r.Header.Get("Authorization") != "Bearer abc" || r.URL.Path != "/" {
			t.Errorf("%s with %v", r.URL, r.Header)
		}
		mu.Lock()
		defer mu.Unlock()
		switch seen = append(seen, string(body)+r.Header.Get("Banyan-Attempt")); {
		case len(seen) == 1:
			w.WriteHeader(http.StatusServiceUnavailable)
		case string(body) == "moved":
			http.Redirect(w, r, "/elsewhere", http.StatusTemporaryRedirect)
		}
	}))
	defer receiver.Close()
	n := &alertNetwork{t, simulate(t, "network: push\nnodes:\n  hq: {}\n"), map[string]*Client{}}
	defer func() {
		n.at("hq").Close()
		n.must(n.Close())
	}()
	q := queueUser{n, "hq", "/queues/hook"}
	becomes := func(name, want string) {
		t.Helper()
		for deadline := time.Now().Add(time.Minute); !strings.Contains(fmt.Sprint(n.get("hq", q.path+":"+name)), want); time.Sleep(10 * time.Millisecond) {
			if time.Now().After(deadline) {
				t.Fatalf("%s is %v, want %s", name, n.get("hq", q.path+":"+name), want)
			}
		}
	}
	n.create("hq", q.path, "queue", "push_url="+receiver.URL, "push_headers=Authorization: Bearer abc\r\n", "push_signing_key=whsec_a2V5",
		"push_timeout=1m", "max_attempts=2", "ordered=true")
	q.call("put", "messages=body\nfirst\nmoved\nlast")
	becomes("detail", "certificate")
	n.set("hq", q.path+":push_ca", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: receiver.Certificate().Raw})))
	becomes("acked_total", "2")
	becomes("state", "ok")
	if got := queueColumn(q.returns("moved", "peek", "state=dead"), "reason"); got[0] != "HTTP 307 Temporary Redirect" {
		t.Errorf("the reason is %q", got)
	}
	mu.Lock()
	defer mu.Unlock()
	// Neither the failed connection nor the 503 counts as an attempt.
	if want := []string{"first1", "first1", "moved1", "moved2", "last1"}; !slices.Equal(seen, want) {
		t.Errorf("received %v, want %v", seen, want)
	}
}

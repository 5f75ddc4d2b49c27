package engine

import (
	"context"
	"fmt"
	"math"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"banyan/server/internal/serving/broker/sessions"

	"github.com/hashicorp/go-hclog"
)

// TestConformance runs the scripts that testdata/README.md describes.
func TestConformance(t *testing.T) {
	for _, file := range must(filepath.Glob("testdata/*.txt")) {
		for _, script := range strings.Split("\n"+string(must(os.ReadFile(file))), "\n== ")[1:] {
			head, steps, _ := strings.Cut(script, "\n")
			levels, name, _ := strings.Cut(head, " ")
			for _, level := range levels {
				t.Run(fmt.Sprintf("%s/%s/v%c", strings.TrimSuffix(filepath.Base(file), ".txt"), name, level), func(t *testing.T) {
					synctest.Test(t, func(t *testing.T) { newRig(t, byte(level-'0')).run(steps) })
				})
			}
		}
	}
}

// rig is a server with fakes around it.
type rig struct {
	t        *testing.T
	version  byte
	line     string // that is being run
	app      fakeApp
	disk     fakeDisk
	lost     record
	server   *Server
	listener *pipes
	stop     func()
	peers    map[string]*peer
}

func newRig(t *testing.T, version byte) *rig {
	r := &rig{t: t, version: version, peers: map[string]*peer{}}
	r.start(nil)
	t.Cleanup(r.crash)
	return r
}

func (r *rig) start(settings words) {
	limit := func(name, otherwise string) int { return must(strconv.Atoi(settings.value(name+"=", otherwise))) }
	r.disk.set("works")
	r.app.history.set("works")
	r.disk.stored.Outdated = settings.value("outdated=", "")
	ctx, cancel := context.WithCancel(context.Background())
	r.server = must(New(ctx, Config{
		SignIn: func(_ context.Context, c Credentials) (Client, error) {
			client := fakeClient{&r.app, c.Password}
			return client, client.check(c.Password)
		},
		Absent: func(_ context.Context, owner string) (sessions.Rights, error) { return fakeClient{&r.app, owner}, nil },
		Sessions: sessions.Config{
			MaxQueued: limit("max_queued", "1000"), MaxQueuedBytes: int64(limit("max_queued_bytes", "9000000")), MaxExpiry: time.Hour,
			Lost: func(key sessions.Key, n int, _ string) { r.lost.add(fmt.Sprint(key.ClientID, "=", n)) },
		},
		Disk: &r.disk, MaxClients: limit("max_clients", "100"), MaxPacket: 200_000, ReplyTopic: "replies",
		Log: hclog.New(&hclog.LoggerOptions{Output: r}),
	}))

	r.listener = &pipes{make(chan net.Conn), make(chan struct{})}
	l := must(Listen(ctx, func(string) (net.Listener, error) { return r.listener, nil }, "", nil, false))
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = r.server.Run(ctx, []*Listener{l})
	}()
	r.stop = func() {
		cancel()
		<-done
	}
	synctest.Wait()
}

// Write takes the server's log, which has only panics.
func (r *rig) Write(line []byte) (int, error) {
	r.t.Errorf("%s", line)
	return len(line), nil
}

// crash stops the server without another write.
func (r *rig) crash() {
	r.disk.set("fails")
	r.app.history.set("fails")
	r.stop()
	for name := range r.peers {
		r.drop(name)
	}
}

func (r *rig) drop(name string) {
	r.peers[name].drop()
	delete(r.peers, name)
}

func (r *rig) run(script string) {
	for r.line = range strings.SplitSeq(script, "\n") {
		r.steps("%s", r.line)
	}
	r.expectSilence()
}

func (r *rig) steps(format string, args ...any) {
	for step := range strings.SplitSeq(fmt.Sprintf(format, args...), ";") {
		var w words
		for word := range strings.FieldsSeq(step) {
			if level, rest, conditional := strings.Cut(word, ":"); !conditional {
				w = append(w, word)
			} else if (level == "5") == (r.version == 5) {
				w = append(w, rest)
			}
		}
		if len(w) > 0 {
			r.step(w[0], w[1:])
			synctest.Wait()
		}
	}
}

func (r *rig) expect(who, got string, w words) {
	want := strings.Join(w, " ")
	if prefix, open := strings.CutSuffix(want, " ..."); got != want && (!open || !strings.HasPrefix(got, prefix)) {
		r.t.Fatalf("%s\n%s: got %.200q, want %q", r.line, who, got, want)
	}
}

func (r *rig) expectSilence() {
	for name, c := range r.peers {
		r.expect(name, c.received.take(math.MaxInt), nil)
	}
}

func (r *rig) step(subject string, w words) {
	if w.flag("<", 1)|w.flag("ends", 1) == 0 {
		r.expectSilence()
	}
	switch subject {
	case "wait":
		time.Sleep(must(time.ParseDuration(w[0])))
	case "blocked":
		r.expect(subject, r.server.Counts().Blocked, w)
	case "disk":
		r.disk.set(w[0])
	case "history":
		r.app.history.set(w[0])
	case "revoke":
		r.app.revoked.set(w[0])
	case "stop":
		r.stop()
	case "restart":
		r.stop()
		fallthrough
	case "crash":
		r.crash()
		r.start(w)
	case "took":
		r.expect(subject, r.app.took.take(math.MaxInt), w)
	case "lost":
		r.expect(subject, r.lost.take(math.MaxInt), w)
	default:
		r.clientStep(subject, w[0], w[1:])
	}
}

func (r *rig) clientStep(name, verb string, w words) {
	rest := strings.Join(w, " ")
	switch verb {
	case "dials":
		r.peers[name] = r.listener.dial(number(w.value("level=", fmt.Sprint(r.version)), 1)[0])
	case ">":
		r.send(name, w)
	case "<":
		r.expect(name, r.peers[name].received.take(1), w)
		if rest == "closed" {
			r.drop(name)
		}
	case "connects":
		r.steps("%s > connect %s; %[1]s < connack new 00 ...", name, rest)
	case "resumes":
		r.steps("%s > connect keep %s; %[1]s < connack present 00 ...", name, rest)
	case "subscribes":
		_, options, _ := strings.Cut(w[0], ",")
		r.steps("%s > subscribe @9 %s; %[1]s < suback @9 %02[3]x", name, rest, words{options}.raw()[0]&3)
	case "sends":
		r.steps("%s > publish %s @9", name, rest)
		if w.qos() == 1 {
			r.steps("%s < puback @9", name)
		} else if w.qos() == 2 {
			r.steps("%s < pubrec @9", name)
			r.send(name, words{"pubrel", "@9"})
			r.steps("%s < pubcomp @9", name)
		}
	case "ends":
		switch {
		case rest == "" || r.peers[name].version < 5:
		case slices.Contains(w, "connack"):
			r.steps("%s < connack new %s reason", name, w[0])
		default:
			r.steps("%s < disconnect %s reason", name, rest)
		}
		time.Sleep(closeTimeout / 4)
		synctest.Wait()
		r.steps("%s < closed", name)
	case "drops":
		r.drop(name)
	case "stalls", "works":
		r.peers[name].set(verb)
	default:
		r.t.Fatalf("%s\nunknown verb %q", r.line, verb)
	}
}

// send writes packets that are separated by & at once, or in pieces of by=N bytes.
func (r *rig) send(name string, w words) {
	switch {
	case r.peers[name] != nil:
	case w[0] == "connect":
		r.clientStep(name, "dials", w)
	default:
		r.clientStep(name, "connects", nil)
	}

	c := r.peers[name]
	var data []byte
	for text := range strings.SplitSeq(strings.Join(w, " "), " & ") {
		p := strings.Fields(text)
		if p[0] == "connect" {
			p = append(p, "id="+name)
		}
		data = append(data, encode(c.version, p[0], p[1:])...)
	}
	for piece := range slices.Chunk(data, must(strconv.Atoi(w.value("by=", "1000000")))) {
		c.sending <- piece
	}
	synctest.Wait()
}

package trials

import (
	"bytes"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/proto/modelv1"

	"connectrpc.com/connect"
)

const (
	refusedWithin = time.Second
	backWithin    = 10 * time.Second
)

// fullWriter sets one setting repeatedly, and records the responses.
type fullWriter struct {
	node, address string // where it asks, and for what
	own           string // the address at the owner

	mu        sync.Mutex
	tried     int64
	confirmed int64
	unknown   int64         // the newest value whose outcome is unknown
	refused   int           // since the last confirmation
	slowest   time.Duration // refusal
	problem   error         // any error other than the expected refusal
}

func (w *fullWriter) run(ctx context.Context, t *trial) {
	client := t.at(w.node)
	for ctx.Err() == nil {
		w.mu.Lock()
		w.tried++
		value := w.tried
		w.mu.Unlock()
		asked, cancel := context.WithTimeout(context.WithoutCancel(ctx), 20*time.Second) // wait for the last write, or it might be applied after the check
		began := time.Now()
		_, err := client.Tree.Set(asked, &apiv1.SetRequest{Address: w.address, Text: strconv.FormatInt(value, 10)})
		took := time.Since(began)
		cancel()
		w.mu.Lock()
		switch {
		case err == nil:
			w.confirmed, w.refused = value, 0
		case connect.CodeOf(err) == connect.CodeResourceExhausted && answered(err).GetRemedy() != "":
			w.refused++
			w.slowest = max(w.slowest, took)
		case answered(err).GetKind() == uint32(model.KindUnknownFate): // the owner did it, and the disk had no room to record that here
			w.unknown = value
		default:
			w.problem = errors.Join(w.problem, fmt.Errorf("%s after %s: %w", w.address, took, err))
		}
		w.mu.Unlock()
		if err != nil {
			<-time.After(5 * time.Millisecond)
		}
	}
}

// answered is the error of a node.
func answered(err error) *modelv1.Error {
	if sent, ok := errors.AsType[*connect.Error](err); ok {
		for _, detail := range sent.Details() {
			if value, bad := detail.Value(); bad == nil {
				if wire, is := value.(*modelv1.Error); is {
					return wire
				}
			}
		}
	}
	return nil
}

func (w *fullWriter) state() (confirmed int64, refused int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.confirmed, w.refused
}

// fullTrial is a network of two nodes whose one disk fills up.
type fullTrial struct {
	*trial
	disk    string
	writers []*fullWriter
	stop    func() // the writers
}

const fullNetwork = `network: full
nodes:
  hq: {}
  edge:
    devices:
      /devices/sim: {kind: simulator, points: 10, poll_interval: 200ms}
      /devices/w0: {kind: simulator, poll_interval: 1h}
      /devices/w1: {kind: simulator, poll_interval: 1h}
      /devices/w2: {kind: simulator, poll_interval: 1h}
links:
  - {provider: edge, consumer: hq, dials: provider, export: {paths: ["/**"], right: configure}, mount: /edge}
`

func startFull(t *testing.T, options string) *fullTrial {
	t.Helper()
	needs.Root(t)
	dir := t.TempDir()
	f := &fullTrial{disk: filepath.Join(dir, "network")}
	if err := os.Mkdir(f.disk, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Mount("tmpfs", f.disk, "tmpfs", 0, options); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = syscall.Unmount(f.disk, syscall.MNT_DETACH) })
	f.trial = startIn(t, dir, fullNetwork, nil)
	f.until("the link is up", 30*time.Second, func() bool { return quality(f.get("hq", "/edge/devices/sim:updates")) == "good" })
	f.writers = []*fullWriter{
		{node: "edge", address: "/devices/w0:seed", own: "/devices/w0:seed"},
		{node: "edge", address: "/devices/w1:seed", own: "/devices/w1:seed"},
		{node: "hq", address: "/edge/devices/w2:seed", own: "/devices/w2:seed"},
	}
	return f
}

// write lets the writers work.
func (f *fullTrial) write() {
	ctx, cancel := context.WithCancel(context.Background())
	var work sync.WaitGroup
	for _, w := range f.writers {
		f.at(w.node)
		w.confirmed, w.tried = max(w.confirmed, 1), max(w.tried, 1) // what a simulator begins with
		work.Go(func() { w.run(ctx, f.trial) })
	}
	f.stop = sync.OnceFunc(func() {
		cancel()
		work.Wait()
	})
	f.Cleanup(f.stop)
}

// fill takes all space, including any that is freed meanwhile, until every writer is refused.
// Existing log files have spare space for a while.
func (f *fullTrial) fill() {
	f.Helper()
	f.until("every writer is refused", 60*time.Second, func() bool {
		f.top()
		return f.all(func(_ int64, refused int) bool { return refused > 3 })
	})
}

// top takes the space that is free now.
func (f *fullTrial) top() {
	f.Helper()
	filler, err := os.OpenFile(filepath.Join(f.disk, "filler"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		f.Fatal(err)
	}
	defer filler.Close()
	block := make([]byte, 1<<20)
	for size := len(block); size >= 1<<12; {
		if _, err := filler.Write(block[:size]); err != nil {
			size /= 2
		}
	}
}

func (f *fullTrial) free() {
	f.Helper()
	if err := os.Remove(filepath.Join(f.disk, "filler")); err != nil {
		f.Fatal(err)
	}
}

// grow enlarges the disk if the nodes' own files have nearly filled it. Their audit logs record each
// change, so eventually there would be no space to free.
func (f *fullTrial) grow() {
	f.Helper()
	const room = 16 << 20
	var disk syscall.Statfs_t
	err := syscall.Statfs(f.disk, &disk)
	if block := uint64(disk.Bsize); err == nil && disk.Bfree*block < room {
		err = syscall.Mount("", f.disk, "", syscall.MS_REMOUNT, fmt.Sprint("size=", (disk.Blocks-disk.Bfree)*block+room))
	}
	if err != nil {
		f.Fatal(err)
	}
}

func (f *fullTrial) all(holds func(confirmed int64, refused int) bool) bool {
	for _, w := range f.writers {
		if !holds(w.state()) {
			return false
		}
	}
	return true
}

// lives checks what must keep working on a full disk: reads, watches and the link.
func (f *fullTrial) lives() {
	f.Helper()
	watched, cancel := context.WithTimeout(f.Context(), 5*time.Second)
	defer cancel()
	stream, err := f.at("hq").Tree.Watch(watched, &apiv1.WatchRequest{Addresses: []string{"/edge/devices/sim:updates"}})
	if err != nil {
		f.Fatal(err)
	}
	defer stream.Close()
	seen := map[string]bool{}
	for len(seen) < 3 && stream.Receive() {
		for _, r := range stream.Msg().GetReadings() {
			if quality(r) != "good" {
				f.Errorf("while the disk is full a value is %s", quality(r))
			}
			seen[r.GetValue().GetStringValue()] = true
		}
	}
	if len(seen) < 3 {
		f.Errorf("while the disk is full a watch told %d values: %v", len(seen), stream.Err())
	}
	for node, address := range map[string]string{"hq": "/links/edge:state", "edge": "/links/hq:state"} {
		if r := f.get(node, address); r.GetValue().GetStringValue() != "up" {
			f.Errorf("while the disk is full %s at %s is %v, %s", address, node, r.GetValue(), r.GetQuality())
		}
	}
	f.until("the node tells since when its disk is full", time.Second, func() bool { return f.get("edge", "/system:disk_full").GetType() == "time" })
}

// settled checks that what is stored is what was confirmed, at the owner and above.
func (f *fullTrial) settled() {
	f.Helper()
	for _, w := range f.writers {
		var own, above string
		f.until("above it is the same", 10*time.Second, func() bool {
			own, above = f.get("edge", w.own).GetValue().GetStringValue(), f.get("hq", "/edge"+w.own).GetValue().GetStringValue()
			return own == above
		})
		got, err := strconv.ParseInt(own, 10, 64)
		if err != nil || got < w.confirmed || got > w.tried {
			f.Errorf("%s is %q, confirmed was %d, tried %d", w.own, own, w.confirmed, w.tried)
		}
		if got != w.confirmed && got != w.unknown {
			f.Errorf("%s is %d: it was refused, and done", w.own, got)
		}
		w.confirmed, w.tried = got, max(got, w.tried)
	}
}

// mirrored waits until the file of hq's mirror has the writers' last changes. A mirror is written in
// the background, and pauses after it has found the disk full.
func (f *fullTrial) mirrored(within time.Duration) {
	f.Helper()
	mirrors, err := filepath.Glob(f.nodeFile("hq", "mirrors/*.db"))
	if err != nil || len(mirrors) != 1 {
		f.Fatalf("want one mirror, got %v, %v", mirrors, err)
	}

	waittest.Within(f.T, within, func() error {
		for _, w := range f.writers {
			path, _, _ := strings.Cut(w.own, ":")
			own := f.selectNumber(f.nodeFile("edge", "node.db"), "SELECT revision FROM contexts WHERE path = ?", path)
			above := f.selectNumber(mirrors[0], "SELECT version FROM contexts WHERE path = ?", path)
			if above != own {
				return fmt.Errorf("the mirror's file has revision %d of %s, and its owner has %d", above, path, own)
			}
		}
		return nil
	})
}

// selectNumber reads one number from a database of a running node, or returns 0 if there is no row.
func (f *fullTrial) selectNumber(file, query string, args ...any) (number int64) {
	f.Helper()
	db, err := sql.Open("sqlite3", "file:"+file+"?mode=ro")
	if err != nil {
		f.Fatal(err)
	}
	defer db.Close()

	err = db.QueryRowContext(f.Context(), query, args...).Scan(&number)
	if err != nil && !errors.Is(err, sql.ErrNoRows) {
		f.Fatal(err)
	}
	return number
}

// check reports what the writers met.
func (f *fullTrial) check() {
	f.Helper()
	for _, w := range f.writers {
		w.mu.Lock()
		if w.problem != nil {
			f.Errorf("refused otherwise than with what to do: %v", w.problem)
		}
		if w.slowest > refusedWithin {
			f.Errorf("%s was refused after %s", w.address, w.slowest)
		}
		w.problem = nil
		w.mu.Unlock()
	}
}

// A disk repeatedly fills up and is freed while local and remote clients write. Writes are refused
// within a second with a hint, everything else keeps working, and all recovers within ten seconds
// once there is space. No confirmed write is lost, and no refused one is applied.
func TestDiskFull(t *testing.T) {
	needs.Time(t)
	f := startFull(t, "size=40m")
	pids := map[string]int{"hq": f.pid("hq"), "edge": f.pid("edge")}
	f.write()
	var slowest, longest time.Duration
	var freed time.Time
	for cycle := range times(5, 500) {
		f.fill()
		f.lives()
		f.free()
		freed = time.Now()
		back := f.until("every writer is confirmed", backWithin, func() bool { return f.all(func(_ int64, refused int) bool { return refused == 0 }) })
		f.check()
		f.grow()
		longest = max(longest, back)
		for node, pid := range pids {
			if gone(pid) {
				t.Fatalf("cycle %d: %s has ended", cycle, node)
			}
		}
	}
	for _, w := range f.writers {
		slowest = max(slowest, w.slowest)
		t.Logf("%s: %d tried, %d was confirmed last", w.address, w.tried, w.confirmed)
	}
	f.stop()
	f.settled()
	t.Logf("refused within %s, back within %s", slowest, longest)
	f.until("the disk is told to have room", 10*time.Second, func() bool { return f.get("edge", "/system:disk_full").GetType() == "none" })

	// What the mount keeps was written when there was room: after a restart it is there without its provider.
	f.mirrored(backWithin - time.Since(freed))
	f.signal(pids["edge"], syscall.SIGTERM)
	f.until("edge has ended", 10*time.Second, func() bool { return gone(pids["edge"]) })
	f.kill(pids["hq"])
	f.restart("hq")
	for _, w := range f.writers {
		if r := f.get("hq", "/edge"+w.own); r.GetValue().GetStringValue() != fmt.Sprint(w.confirmed) {
			t.Errorf("after a restart without its provider %s is %v, it was %d", w.own, r.GetValue(), w.confirmed)
		}
	}
}

// A node that is killed or stopped on a full disk, or started on one, says so and loses nothing.
func TestLifeOnAFullDisk(t *testing.T) {
	needs.Time(t)
	for _, c := range []struct {
		name string
		end  syscall.Signal
	}{{"killed", syscall.SIGKILL}, {"stopped", syscall.SIGTERM}} {
		t.Run(c.name, func(t *testing.T) {
			f := startFull(t, "size=24m,nr_inodes=400")
			f.write()
			f.fill()
			pid := f.pid("edge")
			f.stop()
			f.signal(pid, c.end)
			f.until("edge has ended", 10*time.Second, func() bool { return gone(pid) })
			f.signal(f.pid("hq"), syscall.SIGSTOP) // it would give room back while the other starts
			f.top()                                // a node that is stopped gives the room of its log back
			f.startsFull("edge", c.end == syscall.SIGKILL)
			f.free()
			inodes := f.takeInodes()
			f.startsFull("edge", c.end == syscall.SIGKILL)
			if err := os.RemoveAll(inodes); err != nil {
				t.Fatal(err)
			}
			f.signal(f.pid("hq"), syscall.SIGCONT)
			f.restart("edge")
			f.until("the link is up", 30*time.Second, func() bool { return quality(f.get("hq", "/edge/devices/sim:updates")) == "good" })
			f.settled()
			f.write()
			f.until("every writer is confirmed", backWithin, func() bool {
				return f.all(func(confirmed int64, refused int) bool { return refused == 0 && confirmed > 1 })
			})
			f.stop()
			f.settled()
			if found, _ := filepath.Glob(filepath.Join(f.disk, "nodes", "*", "*", "*.damaged")); len(found) > 0 {
				t.Errorf("taken for damaged: %v", found)
			}
		})
	}
}

// startsFull starts a node on a full disk, and expects an error with a hint. A killed node may
// instead find enough space in the write-ahead log that it left, and serve.
func (f *fullTrial) startsFull(node string, mayServe bool) {
	f.Helper()
	self, err := os.Executable()
	if err != nil {
		f.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(f.Context(), 10*time.Second)
	defer cancel()
	said := &heard{}
	cmd := exec.CommandContext(ctx, self, "serve", filepath.Join(f.disk, "nodes", node, "node.yaml"))
	cmd.Dir, cmd.Stderr = filepath.Join(f.disk, "nodes", node), said
	said.on, said.then = ": serving: ", cancel
	err = cmd.Run()
	if text := said.String(); strings.Contains(text, said.on) {
		if !mayServe {
			f.Errorf("it serves on a full disk, saying %q", text)
		}
	} else if ctx.Err() != nil || err == nil || !strings.Contains(text, "the disk is full") || !strings.Contains(text, "make room") {
		f.Errorf("started on a full disk it ended with %v, saying %q", err, text)
	}
}

// heard collects output, and runs a function when a given word appears.
type heard struct {
	mu   sync.Mutex // guards what was said
	said bytes.Buffer
	on   string
	then func()
}

func (h *heard) Write(p []byte) (int, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	n, err := h.said.Write(p)
	if strings.Contains(h.said.String(), h.on) {
		h.then()
	}
	return n, err
}

func (h *heard) String() string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.said.String()
}

// takeInodes makes files until there can be no more.
func (f *fullTrial) takeInodes() (dir string) {
	f.Helper()
	dir = filepath.Join(f.disk, "inodes")
	if err := os.Mkdir(dir, 0o700); err != nil {
		f.Fatal(err)
	}
	for i := 0; ; i++ {
		if err := os.WriteFile(filepath.Join(dir, strconv.Itoa(i)), nil, 0o600); err != nil {
			if !errors.Is(err, syscall.ENOSPC) {
				f.Fatal(err)
			}
			return dir
		}
	}
}

package server

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
	"banyan/model"
	"banyan/server/internal/core/config"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/federation/backups"
	"banyan/server/internal/federation/enrolment"
	"banyan/server/internal/federation/links"
	"banyan/server/internal/federation/offsite"
	"banyan/store/backup"

	"github.com/hashicorp/go-hclog"
)

// counted is a dialer that counts the bytes in both directions.
type counted struct {
	bytes atomic.Int64
	ready chan struct{} // if set, dialling waits until it is closed
}

type countedConn struct {
	net.Conn
	by *counted
}

func (c countedConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.by.bytes.Add(int64(n))
	return n, err
}

func (c countedConn) Write(b []byte) (int, error) {
	n, err := c.Conn.Write(b)
	c.by.bytes.Add(int64(n))
	return n, err
}

func (c *counted) dial(ctx context.Context, address string) (net.Conn, error) {
	if c.ready != nil {
		select {
		case <-c.ready:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	return countedConn{conn, c}, nil
}

// startCounted runs the node of a directory and counts what it sends and gets over connections that it dials.
// It dials once that many devices have been polled: values that change during a listing would cross twice.
func startCounted(t *testing.T, name, dir string, devices int) (*linkedNode, *counted) {
	t.Helper()
	n, by := &linkedNode{t: t, dir: dir}, &counted{ready: make(chan struct{})}
	file := config.File{Name: name, Data: dir}
	file.Listeners.API, file.Listeners.Links = "127.0.0.1:0", porttest.Reserve(t)
	made, err := New(context.Background(), config.Config{
		File: file, Beat: beatOf(t), Logger: hclog.New(&hclog.LoggerOptions{Output: &n.log}), Dial: by.dial,
	})
	if err != nil {
		t.Fatal(err)
	}
	n.Node = made
	n.run(name)
	for i := range devices {
		n.waits(fmt.Sprintf("/devices/d%d:all_bool", i), is("true good"))
		n.waits(fmt.Sprintf("/devices/d%d:state", i), is("ok good"))
	}
	close(by.ready)
	return n, by
}

func (n *linkedNode) set(path, name string, v model.Value) {
	n.t.Helper()
	if _, err := n.execute(router.Request{Op: controller.OpSet, Path: model.MustPath(path), Name: name, Value: v}); err != nil {
		n.t.Fatal(err)
	}
}

// gateway is berlin with a recovery key and many devices, linked with hq, which keeps its backups.
func gateway(t *testing.T, devices int) (hq, berlin *linkedNode, key backup.Key) {
	t.Helper()
	key, err := backup.NewKey()
	if err != nil {
		t.Fatal(err)
	}
	hq, berlin = makeNode(t, "hq"), makeNode(t, "berlin")
	berlin.call("/system", "set_recovery", textArgument("recipient", key.Recipient()))
	berlin.set("/system", backups.SettingSendEvery, model.Duration(time.Second))
	for i := range devices {
		if _, err := berlin.execute(router.Request{Op: controller.OpCreate, Path: model.MustPath(fmt.Sprintf("/devices/d%d", i)), Kind: "simulator", Arguments: []model.Argument{
			{Name: "points", Value: model.Int64(2)}, {Name: "poll_interval", Value: model.Duration(time.Hour)}, {Name: "seed", Value: model.Int64(int64(i))},
		}}); err != nil {
			t.Fatal(err)
		}
	}
	linkUp(berlin, hq, "berlin", "/sites/berlin", "configure")
	return hq, berlin, key
}

// keeps waits until hq stores an up-to-date backup of berlin.
func keeps(hq, berlin *linkedNode) {
	hq.t.Helper()
	link := hq.peers
	deadline := time.Now().Add(20 * time.Second)
	for {
		if kept, there := link.Shelf.Of(berlin.ID()); there && kept.Change == berlin.store.LastChange() {
			return
		}
		if time.Now().After(deadline) {
			hq.t.Fatalf("hq keeps no backup of berlin with everything in it: %s\n%s", hq.read("/links/berlin:kept_backup"), berlin.log.String())
		}
		<-time.After(20 * time.Millisecond)
	}
}

func TestUsedPortReachesTheKeptBackup(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin, _ := gateway(t, 1)
	hq.waits("/sites/berlin/devices/d0:all_bool", is("true good"))
	keeps(hq, berlin)
	before, _ := hq.peers.Shelf.Of(berlin.ID())

	berlin.call("/checks", "import_learned",
		model.Argument{Name: "path", Value: model.Ref(model.Address{Path: model.MustPath("/devices/d0")})},
		model.Argument{Name: "learned", Value: model.Bytes([]byte(`[{"row":"/interfaces/a","check":"port-down oper_status","in_use":true}]`))})
	hq.waits("/links/berlin:kept_backup", func(string) bool {
		kept, _ := hq.peers.Shelf.Of(berlin.ID())
		return kept.Made > before.Made
	})
}

// A dead gateway is replaced from the backup stored at its consumer, with a single-use token and its
// recovery key. The replacement has the same ID and a new epoch, its link reconnects, and only
// differences are transferred. If the old gateway returns, that is detected.
func TestGatewayIsReplaced(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	const devices = 300
	hq, berlin, key := gateway(t, devices)
	device := fmt.Sprintf("/sites/berlin/devices/d%d", devices-1)
	hq.waits(device+":all_bool", is("true good"))
	keeps(hq, berlin)
	berlin.set("/devices/d0", "seed", model.Int64(4711))
	keeps(hq, berlin)
	hq.waits("/sites/berlin/devices/d0:seed", is("4711 good"))
	hq.waits("/links/berlin:kept_backup", func(v string) bool { return strings.HasPrefix(v, "20") })
	berlin.waits("/links/hq:sent_backup", func(v string) bool { return strings.HasPrefix(v, "20") })
	folder := filepath.Join(hq.dir, "kept", berlin.ID().String())
	entries, err := os.ReadDir(folder)
	if err != nil || len(entries) > offsite.KeptOfEach {
		t.Errorf("hq keeps %v, %v", entries, err)
	}
	for _, e := range entries {
		content, err := os.ReadFile(filepath.Join(folder, e.Name()))
		if err != nil || bytes.Contains(content, []byte("PRIVATE KEY")) || bytes.Contains(content, []byte("SQLite format")) {
			t.Errorf("hq can read the backup, %v", err)
		}
	}
	was := berlin.store.Epoch()
	berlin.stop()
	hq.waits(device+":all_bool", is("true uncertain/stale"))

	token := hq.call("/links/berlin", "recover")["token"].Text()
	dir := t.TempDir()
	stranger, _ := backup.NewKey()
	fetch := enrolment.Fetch{Token: token, Key: stranger, Dir: dir}
	if _, err := enrolment.FetchBackup(t.Context(), fetch); model.KindOf(err) != model.KindDenied {
		t.Errorf("with another key: %v", err)
	}
	if left, _ := os.ReadDir(dir); len(left) > 0 {
		t.Errorf("with another key %v is left", left)
	}
	fetch.Key = key
	file, err := enrolment.FetchBackup(t.Context(), fetch)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := enrolment.FetchBackup(t.Context(), fetch); err == nil {
		t.Error("the token was used twice")
	}
	if strings.Contains(hq.log.String(), token) || strings.Contains(hq.log.String(), key.Reveal()) {
		t.Error("a secret is in the log of hq")
	}
	fresh := filepath.Join(dir, "berlin")
	if _, err := backup.Restore(t.Context(), file, backup.Restoring{Dir: fresh, Key: key, Now: func() model.Time { return model.TimeOf(time.Now()) }}); err != nil {
		t.Fatal(err)
	}
	hq.set("/links/berlin", offsite.SettingKeepBackups, model.Int64(0)) // so that only the tree's traffic is counted
	before := hq.tree.ChangeHead()
	again, crossed := startCounted(t, "berlin", fresh, devices)
	if again.ID() != berlin.ID() || again.store.Epoch() == was || again.store.Epoch().Ordinal != was.Ordinal+1 {
		t.Errorf("ID %s, epoch %s after %s", again.ID().Short(), again.store.Epoch(), was)
	}
	hq.waits("/links/berlin:state", is("up good"))
	hq.waits(device+":all_bool", is("true good"))
	hq.waits("/sites/berlin/devices/d0:seed", is("4711 good"))
	hq.waits("/sites/berlin/system:restored", func(v string) bool { return strings.HasPrefix(v, "20") })
	back, told := crossed.bytes.Load(), hq.tree.ChangeHead()-before
	if !strings.Contains(again.log.String(), "was restored from a backup") {
		t.Error("the log does not tell of the restore")
	}

	// A full listing, for comparison: the mirror is thrown away.
	again.stop()
	mirrors, _ := filepath.Glob(filepath.Join(hq.dir, "mirrors", "*"))
	hq.stop()
	for _, m := range mirrors {
		if err := os.Remove(m); err != nil && !errors.Is(err, fs.ErrNotExist) {
			t.Fatal(err)
		}
	}
	address := hq.LinksAddress()
	hq.startAt("hq", address)
	before = hq.tree.ChangeHead()
	again, crossed = startCounted(t, "berlin", fresh, devices)
	hq.waits(device+":all_bool", is("true good"))
	hq.waits("/links/berlin:state", is("up good"))
	listed, all := crossed.bytes.Load(), hq.tree.ChangeHead()-before
	t.Logf("%d contexts were told and %d bytes crossed when the gateway was replaced, %d and %d for a full listing", told, back, all, listed)
	if told > 10 || all < devices || back > listed {
		t.Errorf("%d contexts were told when the gateway was replaced, %d in a full listing; %d and %d bytes", told, all, back, listed)
	}

	// The one that was replaced comes back.
	again.set("/devices/d0", "seed", model.Int64(4712))
	hq.waits("/sites/berlin/devices/d0:seed", is("4712 good"))
	berlin.start("berlin")
	began := time.Now()
	berlin.waits("/links/hq:state", is("refused good"))
	hq.waits("/links/berlin:clone", func(v string) bool { return strings.Contains(v, "clone: a node with the ID of berlin") })
	if took := time.Since(began); took > 10*time.Second {
		t.Errorf("it was noticed after %s", took)
	}
	if why := berlin.read("/links/hq:detail"); !strings.Contains(why, "clone") || !strings.Contains(why, "replaced") {
		t.Errorf("it is told %q", why)
	}
	<-time.After(2 * time.Second)
	for address, want := range map[string]string{"/sites/berlin/devices/d0:seed": "4712 good", "/links/berlin:state": "up good"} {
		if got := hq.read(address); got != want {
			t.Errorf("beside the clone %s is %s", address, got)
		}
	}
	// It is refused even when it is the only one and after hq restarts, until an administrator
	// accepts it.
	again.stop()
	hq.stop()
	hq.startAt("hq", address)
	hq.waits("/links/berlin:state", is("refused good"))
	hq.call("/links/berlin", "readmit")
	hq.waits("/sites/berlin/devices/d0:seed", is("4711 good"))
}

// Two machines run copies of one directory: the one that is linked stays, the other is refused at once, and nothing is mixed.
func TestCloneIsFenced(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	useShortBeat(t)
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	linkUp(berlin, hq, "berlin", "/sites/berlin", "configure")
	hq.waits("/sites/berlin/system:name", is("berlin good"))
	berlin.stop()
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(berlin.dir)); err != nil {
		t.Fatal(err)
	}
	files, _ := filepath.Glob(filepath.Join(dir, "*"))
	for _, f := range files { // the copies have wider permissions than the originals
		if info, err := os.Stat(f); err == nil && !info.IsDir() {
			_ = os.Chmod(f, 0o600)
		}
	}
	berlin.start("berlin")
	hq.waits("/links/berlin:state", is("up good"))
	epoch := berlin.store.Epoch().String() + " good"
	hq.waits("/sites/berlin/system:epoch", is(epoch))
	began := time.Now()
	clone, _ := startCounted(t, "berlin", dir, 0)
	clone.waits("/links/hq:state", is("refused good"))
	hq.waits("/links/berlin:clone", func(v string) bool { return strings.Contains(v, "is a copy of a node") })
	if took := time.Since(began); took > 10*time.Second {
		t.Errorf("the clone was noticed after %s", took)
	}
	hq.explains("berlin", true, "The link is up. ", "several machines have the ID of berlin", "either machine may be the original", "banyan links choose berlin")
	for range 30 {
		<-time.After(100 * time.Millisecond)
		if got := hq.read("/sites/berlin/system:epoch"); got != epoch {
			t.Fatalf("beside the clone the epoch is %s, was %s", got, epoch)
		}
	}
}

// A recovery token works once, lasts 15 minutes, allows a few attempts with a wrong key, and cannot
// be used as an invitation.
func TestRecoveryToken(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin, key := gateway(t, 1)
	keeps(hq, berlin)
	dir := t.TempDir()
	token := hq.call("/links/berlin", "recover")["token"].Text()
	_, err := berlin.execute(router.Request{Op: controller.OpCall, Path: model.MustPath("/links"), Name: "join", Arguments: []model.Argument{textArgument("token", token)}})
	if err == nil || !strings.Contains(err.Error(), "recovery token") {
		t.Errorf("joined by a recovery token: %v", err)
	}
	stranger, _ := backup.NewKey()
	for i := range enrolment.MostRecoverTries {
		if _, err := enrolment.FetchBackup(t.Context(), enrolment.Fetch{Token: token, Key: stranger, Dir: dir}); err == nil {
			t.Fatalf("try %d: it was handed out for another key", i)
		}
	}
	if _, err := enrolment.FetchBackup(t.Context(), enrolment.Fetch{Token: token, Key: key, Dir: dir}); err == nil {
		t.Error("it was handed out after too many tries")
	}
	token = hq.call("/links/berlin", "recover")["token"].Text()
	hq.call("/links/berlin", "recover") // a newer one takes the place of the one before
	if _, err := enrolment.FetchBackup(t.Context(), enrolment.Fetch{Token: token, Key: key, Dir: dir}); err == nil {
		t.Error("an older token was taken")
	}
	if _, err := berlin.execute(router.Request{Op: controller.OpCall, Path: model.MustPath("/links/hq"), Name: "recover"}); model.KindOf(err) != model.KindUnsupported {
		t.Errorf("a provider keeps something: %v", err)
	}
	invitation := hq.call("/links", "invite", textArgument("name", "x"), textArgument("role", "provider"))["token"].Text()
	if _, err := enrolment.FetchBackup(t.Context(), enrolment.Fetch{Token: invitation, Key: key, Dir: dir}); model.KindOf(err) != model.KindInvalid {
		t.Errorf("an invitation is taken for a recovery token: %v", err)
	}
}

// A backup that the consumer does not allow is not stored, and both ends report that.
func TestKeepBackupsIsGranted(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin, _ := gateway(t, 1)
	hq.set("/links/berlin", offsite.SettingKeepBackups, model.Int64(1000))
	hq.waits("/links/berlin:state", is("up good"))
	berlin.waits("/links/hq:sent_backup_problem", func(v string) bool { return strings.Contains(v, "are kept for this node at most") })
	if got := hq.read("/links/berlin:kept_backup"); strings.HasPrefix(got, "20") {
		t.Errorf("kept in spite of the limit: %s", got)
	}
	_, err := hq.execute(router.Request{Op: controller.OpSet, Path: model.MustPath("/links/berlin"), Name: offsite.SettingKeepBackups, Value: model.Int64(-1)})
	if model.KindOf(err) != model.KindInvalid {
		t.Errorf("less than nothing: %v", err)
	}
}

// Two machines run copies of a consumer's directory. The linked one stays, and the provider refuses
// the other, even after a restart, until an administrator accepts it.
func TestConsumersCloneIsFenced(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	useShortBeat(t)
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	invitation := berlin.call("/links", "invite", textArgument("name", "hq"), textArgument("role", "provider"))
	hq.call("/links", "join", textArgument("token", invitation["token"].Text()), textArgument("mount", "/sites/berlin"))
	hq.waits("/sites/berlin/system:name", is("berlin good"))
	hq.stop()
	dir := copyOf(t, hq.dir)
	hq.start("hq")
	hq.waits("/links/berlin:state", is("up good"))
	berlin.waits("/links/hq:state", is("up good"))
	began := time.Now()
	clone, _ := startCounted(t, "hq", dir, 0)
	clone.waits("/links/berlin:state", is("refused good"))
	berlin.waits("/links/hq:clone", func(v string) bool { return strings.Contains(v, "is a copy of a node") })
	if took := time.Since(began); took > 10*time.Second {
		t.Errorf("the clone was noticed after %s", took)
	}
	if why := clone.read("/links/berlin:detail"); !strings.Contains(why, "clone") || !strings.Contains(why, "stop this node") {
		t.Errorf("the clone is told %q", why)
	}
	for range 20 {
		<-time.After(100 * time.Millisecond)
		if got := hq.read("/links/berlin:state"); got != "up good" {
			t.Fatalf("beside the clone the link is %s", got)
		}
	}
	address := berlin.LinksAddress()
	berlin.stop()
	hq.stop()
	berlin.startAt("berlin", address)
	berlin.waits("/links/hq:clone", func(v string) bool {
		return strings.Contains(v, "is a copy of a node") && strings.HasSuffix(v, " good")
	})
	clone.waits("/links/berlin:state", is("refused good"))
	berlin.call("/links/hq", "readmit")
	clone.waits("/links/berlin:state", is("up good"))
	hq.start("hq")
	hq.waits("/links/berlin:state", is("refused good"))
	clone.waits("/links/berlin:state", is("up good"))
}

// A provider that returns with an older directory after a long enough silence is accepted and shown
// as rolled back. The mirror then matches its data.
func TestRolledBackProviderIsShown(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	hq.stop()
	var off atomic.Int64
	hq = clocked(t, hq.dir, "hq", &off)
	linkUp(berlin, hq, "berlin", "/sites/berlin", "configure")
	folder := func(name string) {
		t.Helper()
		if _, err := berlin.execute(router.Request{Op: controller.OpCreate, Path: model.MustPath("/devices/" + name), Kind: controller.KindFolder}); err != nil {
			t.Fatal(err)
		}
	}
	present := func(name string, want bool) {
		t.Helper()
		hq.until(name+" is as it should be", func() bool {
			_, there := hq.tree.Lookup(model.MustPath("/sites/berlin/devices/" + name))
			return there == want
		})
	}
	folder("before")
	present("before", true)
	berlin.stop()
	older := copyOf(t, berlin.dir)
	berlin.start("berlin")
	folder("after")
	present("after", true)
	berlin.stop()
	hq.waits("/links/berlin:state", is("connecting good"))
	off.Store(int64(2 * links.ForkPatience))
	startCounted(t, "berlin", older, 0)
	hq.waits("/links/berlin:state", is("up good"))
	hq.waits("/links/berlin:rolled_back", func(v string) bool { return strings.Contains(v, "came back") && strings.Contains(v, "older history") })
	present("after", false)
	present("before", true)
	berlin.start("berlin") // the abandoned copy cannot come back alongside it
	berlin.waits("/links/hq:state", is("refused good"))
	present("after", false)
}

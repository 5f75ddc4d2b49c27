package server

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/pki"
	"banyan/server/internal/admin/system"
	"banyan/server/internal/core/config"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/federation/enrolment"
	"banyan/server/internal/federation/links"
	"banyan/store/backup"
)

// pins returns the fingerprint of the root CA that a node has pinned for a link.
func (n *linkedNode) pins(link string) model.NodeID {
	n.t.Helper()
	c, there := n.tree.Lookup(model.MustPath("/links/" + link))
	if !there {
		n.t.Fatalf("there is no link %s", link)
	}
	root, err := x509.ParseCertificate(c.SettingNamed(links.SettingRoots).Bytes())
	if err != nil {
		n.t.Fatal(err)
	}
	return pki.Fingerprint(root)
}

func (n *linkedNode) root() model.NodeID { return pki.Fingerprint(n.authority.Root()) }

// until waits for something that is not in the tree.
func (n *linkedNode) until(what string, holds func() bool) {
	n.t.Helper()
	waittest.Until(n.t, what, holds)
}

// copyOf is a copy of a node's directory.
func copyOf(t *testing.T, dir string) string {
	t.Helper()
	to := t.TempDir()
	if err := os.CopyFS(to, os.DirFS(dir)); err != nil {
		t.Fatal(err)
	}
	files, _ := filepath.Glob(filepath.Join(to, "*"))
	for _, f := range files {
		if info, err := os.Stat(f); err == nil && !info.IsDir() {
			_ = os.Chmod(f, 0o600)
		}
	}
	return to
}

// trusts reports whether a client with the given ca.pem can reach a node's API.
func (n *linkedNode) trusts(ca []byte) error {
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(ca)
	conn, err := tls.Dial("tcp", n.APIAddress(), &tls.Config{RootCAs: pool, ServerName: "localhost"})
	if err == nil {
		_ = conn.Close()
	}
	return err
}

// A node's root CA is rotated while its links are up. The peer pins the new root on all its links to
// the node at once, and both links reconnect. Users reach the node with either the old or the new
// ca.pem, and a node that presents the old root is rejected.
func TestRootIsSucceeded(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	linkUp(berlin, hq, "berlin", "/sites/berlin", "configure")
	invitation := hq.call("/links", "invite", textArgument("name", "down"), textArgument("role", "provider"), textArgument("paths", "/devices/**"))
	berlin.call("/links", "join", textArgument("token", invitation["token"].Text()), textArgument("mount", "/up"), textArgument("name", "up"))
	up := func() {
		t.Helper()
		for _, link := range []string{"/links/berlin:state", "/links/down:state"} {
			hq.waits(link, is("up good"))
		}
	}
	up()
	hq.waits("/sites/berlin/system:name", is("berlin good"))
	older := copyOf(t, berlin.dir)
	before, _ := os.ReadFile(filepath.Join(berlin.dir, pki.CAFile))
	first := berlin.root()
	if first != berlin.ID() || hq.pins("berlin") != first {
		t.Fatal("the first root is another")
	}
	told := berlin.call("/system", "rotate_root")["root"].Text()
	if berlin.ID() != first || berlin.root() == first || berlin.root().String() != told {
		t.Fatalf("the root is %s, told %s", berlin.root(), told)
	}
	hq.until("both links pin the new root", func() bool { return hq.pins("berlin") == berlin.root() && hq.pins("down") == berlin.root() })
	up()
	hq.waits("/sites/berlin/system:name", is("berlin good"))
	after, _ := os.ReadFile(filepath.Join(berlin.dir, pki.CAFile))
	for _, ca := range [][]byte{before, after} {
		if err := berlin.trusts(ca); err != nil {
			t.Errorf("people do not reach the API: %v", err)
		}
	}
	rows := hq.call("/system", "audit", textArgument("operation", "succeed"))["rows"]
	if n := len(rows.Table().Rows); n != 1 {
		t.Errorf("%d rows tell of the succession", n)
	}
	berlin.stop()
	berlin.start("berlin")
	if berlin.ID() != first || berlin.root().String() != told {
		t.Errorf("after a restart the node is %s with the root %s", berlin.ID(), berlin.root())
	}
	up()
	if err := berlin.trusts(before); err != nil {
		t.Errorf("people do not reach the API after a restart: %v", err)
	}

	// Restore the directory from before the rotation.
	berlin.stop()
	replayed, _ := startCounted(t, "berlin", older, 0)
	hq.waits("/links/berlin:state", is("refused good"))
	replayed.waits("/links/hq:state", is("refused good"))
	for _, words := range []string{hq.read("/links/berlin:detail"), replayed.read("/links/hq:detail")} {
		if !strings.Contains(words, "banyan invite --again") {
			t.Errorf("the refusal does not say what to do: %s", words)
		}
	}
	if hq.pins("berlin").String() != told {
		t.Error("the older root was pinned again")
	}
}

// A node that is offline for three leaf certificate lifetimes, while its peer's root CA is rotated
// several times, reconnects by itself. This holds for either end.
func TestPeerIsAwayWhileRootsAreSucceeded(t *testing.T) {
	needs.Time(t)
	// Not parallel: its certificates last two seconds.
	short := config.Certificates{Link: 2 * time.Second}
	hq, berlin := &linkedNode{t: t, dir: t.TempDir(), certificates: short}, &linkedNode{t: t, dir: t.TempDir(), certificates: short}
	for name, n := range map[string]*linkedNode{"hq": hq, "berlin": berlin} {
		if _, err := Init(context.Background(), n.dir, name, nil); err != nil {
			t.Fatal(err)
		}
		n.start(name)
	}
	linkUp(berlin, hq, "berlin", "/sites/berlin", "configure")
	hq.waits("/sites/berlin/system:name", is("berlin good"))
	address := hq.LinksAddress()
	hq.stop()
	for range 3 {
		berlin.call("/system", "rotate_root")
		<-time.After(short.Link)
	}
	hq.startAt("hq", address)
	hq.waits("/links/berlin:state", is("up good"))
	if hq.pins("berlin") != berlin.root() {
		t.Error("hq pins another root than berlin's")
	}
	berlin.stop()
	for range 3 {
		hq.call("/system", "rotate_root")
		<-time.After(short.Link)
	}
	berlin.start("berlin")
	berlin.waits("/links/hq:state", is("up good"))
	if berlin.pins("hq") != hq.root() {
		t.Error("berlin pins another root than that of hq")
	}
	hq.waits("/sites/berlin/system:name", is("berlin good"))
}

// TestManySuccessions checks that a node whose root CA was rotated the maximum number of times can
// still link with new nodes, from either end, and that a further rotation is refused.
func TestManySuccessions(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	for range pki.MostSuccessions {
		berlin.call("/system", "rotate_root")
	}
	linkUp(berlin, hq, "berlin", "/sites/berlin", "configure")
	hq.waits("/sites/berlin/system:name", is("berlin good"))
	above := makeNode(t, "above")
	linkUp(above, berlin, "above", "/above", "configure")
	berlin.waits("/above/system:name", is("above good"))
	_, err := berlin.execute(router.Request{Op: controller.OpCall, Path: controller.SystemPath, Name: system.FunctionRotateRoot})
	if model.KindOf(err) != model.KindExhausted || hq.pins("berlin") != berlin.root() {
		t.Errorf("once more: %v", err)
	}
}

// The backup stored at a consumer is renewed after a root CA rotation, so that a node restored from
// it is accepted.
func TestBackupAfterSuccession(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin, key := gateway(t, 1)
	keeps(hq, berlin)
	of := func() model.Time {
		kept, _ := hq.peers.Shelf.Of(berlin.ID())
		return kept.Made
	}
	before := of()
	berlin.call("/system", "rotate_root")
	hq.until("a newer backup is kept", func() bool { return of() > before })
	keeps(hq, berlin)
	root := berlin.root()
	berlin.stop()
	file, err := enrolment.FetchBackup(t.Context(), enrolment.Fetch{Token: hq.call("/links/berlin", "recover")["token"].Text(), Key: key, Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	fresh := filepath.Join(t.TempDir(), "berlin")
	if _, err := backup.Restore(t.Context(), file, backup.Restoring{Dir: fresh, Key: key, Now: func() model.Time { return model.TimeOf(time.Now()) }}); err != nil {
		t.Fatal(err)
	}
	again, _ := startCounted(t, "berlin", fresh, 0)
	if again.root() != root || again.ID() != berlin.ID() {
		t.Errorf("the restored node has the root %s, want %s", again.root(), root)
	}
	hq.waits("/links/berlin:state", is("up good"))
}

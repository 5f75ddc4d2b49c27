package server

import (
	"bytes"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"banyan/internal/rest"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/server/internal/core/config"
	"banyan/store"
)

func (r *running) changesAt(token, query string) (list rest.ChangeList) {
	r.t.Helper()
	answer := r.rest(token, http.MethodGet, "/changes?"+query, "")
	if json.Unmarshal(answer.raw, &list) != nil || leaks(string(answer.raw)) {
		r.t.Fatalf("%s: %.300s ... %s", query, answer.raw, aroundLeak.Find(answer.raw))
	}
	return list
}

// undoes returns the answer to an undo as text.
func (r *running) undoes(token, id string, withSecrets bool) string {
	r.t.Helper()
	answer := string(r.rest(token, http.MethodPost, "/undos", fmt.Sprintf(`{"id": %q, "with_secrets": %t}`, id, withSecrets)).raw)
	if leaks(answer) {
		r.t.Errorf("the undo leaks: %s", answer)
	}
	return answer
}

func TestReplacedSecrets(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	var ahead atomic.Int64
	r := startCloudNode(t, "hq", func(cfg *config.Config) {
		cfg.Now = func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
	})
	(&linkedNode{Node: r.Node, t: t}).confinedUser("eva", rule("/**", model.RightConfigure))
	eva := r.login("eva", "correct horse")

	const device = "/devices/switch"
	last := func() string { return r.changesAt(eva, "path="+device).Changes[0].ID }
	expect := func(answer, part, state string) {
		t.Helper()
		c, _ := r.tree.Lookup(model.MustPath(device))
		secret, _ := r.store.Secret(t.Context(), c.ID, "community")
		if got := fmt.Sprint(secret.Text(), " ", c.SettingNamed("enabled")); !strings.Contains(answer, part) || got != state {
			t.Errorf("the device is %q, want %q; the answer should have %q: %s", got, state, part, answer)
		}
	}
	kept := func(db *store.Store) (count int) {
		_ = db.Records(t.Context(), store.ReplacedSpacePrefix+"secrets", "", func(string, []byte) error { count++; return nil })
		return count
	}

	r.ok(eva, "create "+device+" snmp", "address=127.0.0.1:1", "community="+secretWord)
	r.ok(eva, "set "+device+":community", "wrong")
	id := last()
	expect(r.undoes(eva, id, false), "--with-secrets", "wrong true")
	expect(r.undoes(eva, id, true), `"undone"`, secretWord+" true")

	r.ok(eva, "remove "+device)
	id = last()
	expect(r.undoes(eva, id, false), "comes back disabled", " false")
	r.undoes(eva, last(), false)
	expect(r.undoes(eva, id, true), `"undone"`, secretWord+" true")

	// Clearing the secret frees the address, so the undo must not send it to the new one.
	r.rest(eva, http.MethodPatch, "/settings"+device, `{"settings": {"community": null}}`)
	id = last()
	r.ok(eva, "set "+device+":address", "127.0.0.1:2")
	expect(r.undoes(eva, id, true), "another destination", " true")
	expect(r.undoes(r.token, id, true), `"undone"`, secretWord+" true")

	if audit := r.ok(r.token, "call /system:audit"); leaks(fmt.Sprint(audit)) || !strings.Contains(audit["rows"], "address=127.0.0.1:1 community=set") {
		t.Errorf("the audit log is %v", audit)
	}
	copied := filepath.Join(t.TempDir(), "node.db")
	if err := r.store.CopyForBackup(t.Context(), copied); err != nil || kept(r.store) == 0 {
		t.Fatal(err, kept(r.store))
	}
	if content, _ := os.ReadFile(copied); strings.Contains(string(content), `"sealed"`) {
		t.Error("a backup would have replaced secrets")
	}

	r.ok(eva, "set "+device+":community", "second")
	id = last()
	r.rest(eva, http.MethodDelete, "/changes?secrets_only=true&id="+id, "")
	expect(r.undoes(eva, id, true), "is not kept", "second true")
	if refusal := r.rest(eva, http.MethodDelete, "/changes?id="+id, ""); !strings.Contains(string(refusal.raw), "administer") {
		t.Errorf("eva has erased a change: %s", refusal.raw)
	}

	r.ok(eva, "set "+device+":community", "third")
	id = last()
	ahead.Store(int64(7 * 24 * time.Hour))
	admin := r.login(AdminName, r.password)
	expect(r.undoes(admin, id, true), "is not kept", "third true")
	r.ok(admin, "set /system:changes_keep", "2400h")
	waittest.Until(t, "the secrets are deleted", func() bool { return kept(r.store) == 0 })
}

func TestErasedChangesLeaveTheDatabase(t *testing.T) {
	t.Parallel()
	r := startNode(t)
	r.ok(r.token, "create /devices/pump simulator")
	r.ok(r.token, "set /devices/pump:points", "7")
	var documents [][]byte
	err := r.store.Records(t.Context(), "changes", "", func(_ string, document []byte) error {
		documents = append(documents, bytes.Clone(document))
		return nil
	})
	if err != nil || len(documents) < 2 {
		t.Fatal(len(documents), err)
	}

	r.rest(r.token, http.MethodDelete, "/changes?path=/devices/pump", "")
	waittest.Until(t, "the changes have left the files", func() bool {
		database, _ := os.ReadFile(filepath.Join(r.dir, "node.db"))
		log, _ := os.ReadFile(filepath.Join(r.dir, "node.db-wal"))
		return !bytes.Contains(append(database, log...), documents[len(documents)-1])
	})
}

func TestEverythingComesBackWithoutItsSecrets(t *testing.T) {
	t.Parallel()
	r := startNode(t)
	server := httptest.NewTLSServer(nil)
	defer server.Close()
	der, _ := x509.MarshalPKCS8PrivateKey(server.TLS.Certificates[0].PrivateKey)
	key := string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}))
	certificate := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}))

	for line, settings := range map[string][]string{
		"/channels/slack webhook":   {"secret_url=http://127.0.0.1:1/x"},
		"/channels/pager webhook":   {"preset=pagerduty", "url=http://127.0.0.1:1/x", "token=" + strings.Repeat("a", 32)},
		"/channels/alive heartbeat": {"secret_url=http://127.0.0.1:1/x"},
		"/devices/switch snmp":      {"address=127.0.0.1:1", "version=3", "user=u", "auth_password=12345678", "priv_password=12345678"},
		"/devices/node prometheus":  {"url=https://127.0.0.1:1/", "client_certificate=" + certificate, "client_key=" + key},
		"/devices/logs syslog":      {"tls=" + porttest.Reserve(t), "certificate=" + certificate, "key=" + key},
	} {
		path, _, _ := strings.Cut(line, " ")
		r.ok(r.token, "create "+line, settings...)
		r.ok(r.token, "remove "+path)
		answer := r.undoes(r.token, r.changesAt(r.token, "path="+path).Changes[0].ID, false)
		c, there := r.tree.Lookup(model.MustPath(path))
		if !there {
			t.Errorf("%s: %s", path, answer)
			continue
		}
		secrets, _ := r.store.SecretsSet(t.Context())
		hasCertificate := c.SettingNamed("certificate").Text()+c.SettingNamed("client_certificate").Text() != ""
		if c.SettingNamed("enabled").Bool() || len(secrets[c.ID]) > 0 || hasCertificate != strings.Contains(fmt.Sprint(settings), "CERTIFICATE") {
			t.Errorf("%s has %v and the secrets %v", path, c.Settings, secrets[c.ID])
		}
	}
}

func TestChangesAtOnceKeepEveryOldValue(t *testing.T) {
	t.Parallel()
	r := startNode(t)
	r.ok(r.token, "create /devices/a simulator", "seed=0")
	var all sync.WaitGroup
	for i := range 100 {
		all.Go(func() { r.must(setRequest("/devices/a", "seed", model.Int64(int64(i+1)))) })
	}
	all.Wait()

	replaced := map[string]bool{}
	for _, c := range r.changesAt(r.token, "path=/devices/a&limit=100").Changes {
		replaced[*c.Values[0].Old] = true
	}
	if len(replaced) != 100 {
		t.Errorf("100 changes have replaced %d different values", len(replaced))
	}
}

func TestChangesExpire(t *testing.T) {
	t.Parallel()
	r := startNode(t)
	for days := range 2 { // 91 and 89 days old, with keys before those of any new change
		at := time.Now().Add(time.Duration(2*days-91) * 24 * time.Hour)
		value := fmt.Appendf(nil, `{"batch":"%012d","entries":[{"op":"create","path":"/devices/old","kind":"host","context":"x"}]}`, days)
		record := store.PutRecord{Space: "changes", Key: fmt.Sprintf("%010x-%x-00", days, at.UnixNano()), Value: value}
		if _, err := r.commits.Do(t.Context(), store.Commit{Changes: []store.Change{record}}); err != nil {
			t.Fatal(err)
		}
	}
	r.ok(r.token, "set /system:changes_keep_bytes", "2000000") // which wakes the maintenance
	waittest.Until(t, "one has expired", func() bool { return len(r.changesAt(r.token, "path=/devices").Changes) == 1 })
	if list := r.changesAt(r.token, "path=/devices"); list.Changes[0].ID != "000000000001" || len(list.Gaps) > 0 {
		t.Errorf("the list is %+v", list)
	}
}

func TestNewTenantInheritsNoChanges(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inBothPlacements(t, func(t *testing.T, c *cloud) {
		first := c.addTenant("acme")
		c.ok(first.token, "create "+first.home+"/devices/former simulator")
		c.ok(first.token, "remove "+first.home+"/devices/former")
		id := c.changesAt(first.token, "removed=true").Changes[0].ID
		if answer := c.undoes(first.token, id, false); !strings.Contains(answer, `"undone"`) {
			t.Fatal(answer)
		}
		c.ok(first.token, "remove "+first.home+"/devices/former")
		id = c.changesAt(first.token, "removed=true").Changes[0].ID

		c.ok(c.token, "call /tenants/acme:delete", "name=acme")
		waittest.Until(t, "its name is free", func() bool {
			_, refusal := c.command(c.token, "create /tenants/acme tenant")
			return refusal == ""
		})
		c.ok(c.token, "call /tenants/acme/users:add", "name=admin", "right=administer")
		c.until(first.home+"/alerts/device-down:enabled", "true")
		second := c.ok(c.token, "call /tenants/acme/users:create_token", "name=admin")["token"]
		if list := fmt.Sprint(c.changesAt(second, "path=/")); strings.Contains(list, "former") || strings.Contains(list, "remove") {
			t.Errorf("the new tenant sees %s", list)
		}
		if answer := c.undoes(second, id, false); !strings.Contains(answer, "there is no change") {
			t.Error(answer)
		}
	})
}

// tryChanges lists and undoes changes of the visible device, and of all that is about the hidden one.
func (p *placement) tryChanges() {
	root := p.fill("{root}")
	p.admin("set "+hiddenDevice+":seed", "4711")
	p.admin("create /alerts/rewatched alert", "watch="+hiddenDevice+":setpoint", "when=value > 9000")
	p.admin("set /alerts/rewatched:watch", "/devices/pump:setpoint")
	p.admin("create /maintenance/gone maintenance", "paths="+hiddenDevice, "from=2199-01-01T00:00:00Z", "until=2200-01-01T00:00:00Z")
	p.admin("remove /maintenance/gone")
	p.admin("create /devices/new/undone simulator", "poll_interval=1h", "parent="+hiddenDevice)
	p.admin("remove /devices/new/undone")
	p.admin("set /devices/pump:seed", "7")

	p.changesAt(p.user, "limit=1000&path="+root)
	for _, path := range []string{hiddenDevice, "/alerts/rewatched", "/maintenance/gone", "/devices/new/undone", "/devices/pump"} {
		var newest struct{ Changes []rest.Change }
		_ = json.Unmarshal(p.site.rest(p.site.token, http.MethodGet, "/changes?path="+path, "").raw, &newest)
		seen := len(p.changesAt(p.user, "path="+root+path).Changes)
		answer := p.undoes(p.user, newest.Changes[0].ID, true)
		p.answers["undo "+path] = fmt.Sprint(seen, ofThePlace.ReplaceAllString(answer, ""))
	}
	if seed := p.site.textAt(hiddenDevice+":seed") + " " + p.site.textAt("/devices/pump:seed"); !strings.HasPrefix(seed, "4711 ") || seed == "4711 7" {
		p.t.Errorf("the seeds are %s", seed)
	}
	p.changesAt(p.user, p.fill("alert={id}"))
	p.changesAt(p.user, p.fill("incident={incident}"))
}

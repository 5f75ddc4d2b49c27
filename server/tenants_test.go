package server

import (
	"encoding/json"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/server/internal/core/config"
	"banyan/server/internal/core/isolation"
)

// cloud is a front node, with its tenants on itself or on one worker.
type cloud struct {
	*running
	worker *running // the front node itself if there is no worker
	prefix string   // of the worker's paths on the front node
}

func startCloudNode(t *testing.T, name string, change func(*config.Config)) *running {
	t.Helper()
	dir := filepath.Join(t.TempDir(), name)
	made, err := Init(t.Context(), dir, name, nil)
	if err != nil {
		t.Fatal(err)
	}
	return runNodeWith(t, dir, made.Password, func(cfg *config.Config) {
		cfg.Name, cfg.Console = name, http.NotFoundHandler()
		if change != nil {
			change(cfg)
		}
	})
}

func startCloud(t *testing.T, withWorker bool) *cloud {
	t.Helper()
	c := &cloud{running: startCloudNode(t, "front", nil)}
	c.worker = c.running
	for _, setting := range []string{"api_rate", "api_burst", "api_streams"} {
		c.ok(c.token, "set /system:"+setting, "10000")
	}
	if withWorker {
		c.worker, c.prefix = c.addWorker("w1"), "/workers/w1"
	}
	return c
}

func (c *cloud) addWorker(name string) *running {
	worker := startCloudNode(c.t, name, nil)
	worker.ok(worker.token, "set /system:tenant_worker", "true")
	return c.mountAsWorker(name, worker)
}

func (c *cloud) mountAsWorker(name string, worker *running) *running {
	token := c.ok(c.token, "call /links:invite", "name="+name, "role=consumer", "mount=/workers/"+name)["token"]
	worker.ok(worker.token, "call /links:join", "token="+token, "right=configure", "secrets=true")
	c.until("/mounts/"+name+":state", "good")
	return worker
}

// inBothPlacements runs a test on a lone node, and on a front node with a worker.
func inBothPlacements(t *testing.T, test func(t *testing.T, c *cloud)) {
	for name, withWorker := range map[string]bool{"lone": false, "worker": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, startCloud(t, withWorker))
		})
	}
}

// tenant is a tenant as its administrator knows it.
type tenant struct {
	own, home string // its path on its worker, and on the front node
	token     string
}

func (c *cloud) addTenant(name string, settings ...string) tenant {
	c.t.Helper()
	path := "/tenants/" + name
	c.ok(c.token, "create "+path+" tenant", settings...)
	c.ok(c.token, "call "+path+"/users:add", "name=admin", "right=administer")
	c.until(c.prefix+path+"/alerts/device-down:enabled", "true")
	return tenant{path, c.prefix + path, c.ok(c.token, "call "+path+"/users:create_token", "name=admin")["token"]}
}

// command does "create PATH KIND", "call ADDRESS", "set ADDRESS", "remove PATH" or "move PATH TO"
// with arguments as on the command line. It returns the results, or the text of the refusal.
func (r *running) command(token, line string, arguments ...string) (results map[string]string, refusal string) {
	r.t.Helper()
	words, texts := strings.Fields(line), map[string]string{}
	for _, a := range arguments {
		name, value, _ := strings.Cut(a, "=")
		texts[name] = value
	}
	path, name, _ := strings.Cut(words[1], ":")
	method, body := "", map[string]any{"path": path}
	switch words[0] {
	case "create":
		method, body["kind"], body["texts"] = "TreeService/Create", words[2], texts
	case "call":
		method, body["function"], body["texts"] = "TreeService/Call", name, texts
	case "set":
		method, body = "TreeService/Set", map[string]any{"address": words[1], "text": arguments[0]}
	case "remove":
		method, body["below"] = "TreeService/Remove", true
	case "move":
		method, body["to"] = "CatalogService/Move", words[2]
	}
	encoded, _ := json.Marshal(body)
	status, raw := r.post("/banyan.api.v1."+method, token, string(encoded))
	var answer struct {
		Message string
		Results []struct {
			Name  string
			Value any
		}
	}
	if err := json.Unmarshal(raw, &answer); err != nil || status != http.StatusOK {
		return nil, fmt.Sprint(status, " ", answer.Message)
	}
	results = map[string]string{}
	for _, result := range answer.Results {
		results[result.Name] = fmt.Sprint(result.Value)
	}
	return results, ""
}

func (r *running) ok(token, line string, arguments ...string) map[string]string {
	r.t.Helper()
	results, refusal := r.command(token, line, arguments...)
	if refusal != "" {
		r.t.Fatalf("%s %v: %s", line, arguments, refusal)
	}
	return results
}

func (r *running) refuses(want, token, line string, arguments ...string) {
	r.t.Helper()
	if _, refusal := r.command(token, line, arguments...); !strings.Contains(refusal, want) {
		r.t.Errorf("%s %v: got %q, want a refusal with %q", line, arguments, refusal, want)
	}
}

func (r *running) textAt(address string) string {
	path, name, _ := strings.Cut(address, ":")
	reading, there := r.Tree().Read(model.Address{Path: model.MustPath(path), Name: name})
	switch {
	case !there:
		return "absent"
	case reading.Sample.Value.Type() == model.TypeString:
		return reading.Sample.Value.Text()
	}
	return reading.Sample.Value.String()
}

// lazyError builds its message only if it is reported.
type lazyError func() string

func (e lazyError) Error() string { return e() }

func (r *running) eventually(what func() string, holds func() bool) {
	r.t.Helper()
	waittest.Eventually(r.t, func() error {
		if !holds() {
			return lazyError(what)
		}
		return nil
	})
}

func (r *running) until(address, want string) {
	r.t.Helper()
	r.eventually(func() string { return fmt.Sprintf("%s is %q, want %q", address, r.textAt(address), want) }, func() bool { return r.textAt(address) == want })
}

func TestTenantCreatesOnlyListedKinds(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inBothPlacements(t, func(t *testing.T, c *cloud) {
		acme := c.addTenant("acme")
		for name, kind := range c.kinds {
			if !isolation.Admitted(&kind.Schema.Traits) && !kind.Fixed {
				if _, refusal := c.command(acme.token, "create "+acme.home+"/devices/x "+name); refusal == "" {
					t.Errorf("a tenant has created a %s", name)
				}
			}
		}
		for _, token := range []string{acme.token, c.token} {
			c.refuses("cannot have contexts of the kind host", token, "create "+acme.home+"/devices/x host")
			c.refuses("403", token, "create "+acme.home+"/devices/x modbus", "serial_device=/dev/null")
		}
		c.refuses("a device must be below /tenants/acme/devices", acme.token, "create "+acme.home+"/x simulator")
		c.refuses("minimum poll_interval is 1s", acme.token, "create "+acme.home+"/devices/x simulator", "poll_interval=10ms")
		c.refuses("0 to 100", acme.token, "create "+acme.home+"/devices/x simulator", "rate=-1")
		c.refuses("outside of the tenant", acme.token, "create "+acme.home+"/alerts/x alert", "watch=/tenants/globex/devices/*:state", "when=true")
		c.refuses("403", acme.token, "set "+acme.home+":allow", "0.0.0.0/0")
		c.refuses("403", acme.token, "set /tenants/acme:max_devices", "1000")
		c.refuses("403", acme.token, "call /tenants/acme:delete", "name=acme")

		c.ok(acme.token, "create "+acme.home+"/devices/a simulator")
		c.ok(acme.token, "move "+acme.home+"/devices/a "+acme.home+"/devices/hall/a")
		c.until(acme.home+"/devices/hall/a:state", "ok")
		c.refuses("into or out of a tenant", c.token, "move "+acme.home+"/devices/hall/a "+c.prefix+"/devices/a")
		c.ok(c.token, "create "+c.prefix+"/devices/h host")
		c.refuses("into or out of a tenant", c.token, "move "+c.prefix+"/devices/h "+acme.home+"/devices/h")
	})
}

func TestTenantQuotas(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inBothPlacements(t, func(t *testing.T, c *cloud) {
		acme := c.addTenant("acme", "max_devices=3", "max_contexts=12", "max_events=5", "max_users=2")
		var racing sync.WaitGroup
		refusals := make([]string, 20)
		for i := range refusals {
			racing.Go(func() {
				_, refusals[i] = c.command(acme.token, fmt.Sprintf("create %s/devices/d%d simulator", acme.home, i))
			})
		}
		racing.Wait()
		if all := strings.Join(refusals, "\n"); strings.Count(all, "quota of devices, which is 3") != len(refusals)-3 {
			t.Errorf("20 parallel requests for 3 devices:\n%s", all)
		}
		c.until("/tenants/acme:devices", "3")
		c.ok(acme.token, fmt.Sprintf("remove %s/devices/d%d", acme.home, slices.Index(refusals, "")))
		c.ok(acme.token, "create "+acme.home+"/devices/again simulator")

		c.ok(c.token, "set /tenants/acme:max_contexts", "10")
		c.until(acme.home+":max_contexts", "10")
		c.refuses("quota of contexts, which is 10", acme.token, "create "+acme.home+"/b folder")

		c.ok(acme.token, "call "+acme.home+":add_event", "message="+strings.Repeat("x", 3500))
		c.refuses("quota of events a minute, which is 5", acme.token, "call "+acme.home+":add_event", "message="+strings.Repeat("x", 5500))
		c.until("/tenants/acme:events_refused", "1")
		if status, raw := c.post("/v1/events?path=/tenants/acme", acme.token, `{"message":"`+strings.Repeat("x", 5500)+`"}`); status == http.StatusOK {
			t.Errorf("events over HTTP are not counted: %s", raw)
		}

		c.ok(acme.token, "call /tenants/acme/users:add", "name=bob")
		c.refuses("quota of users, which is 2", acme.token, "call /tenants/acme/users:add", "name=carol")
		c.until("/tenants/acme:storage", "0")
	})
}

func TestTenantManagesItsOwnUsersOnly(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inBothPlacements(t, func(t *testing.T, c *cloud) {
		acme := c.addTenant("acme")
		c.ok(acme.token, "create "+acme.home+"/devices/a simulator")
		added := c.ok(acme.token, "call /tenants/acme/users:add", "name=bob", "right=operate")
		bob := c.login(added["user"], added["password"])
		c.ok(bob, "set "+acme.home+"/devices/a:setpoint", "3")
		c.refuses("403", bob, "create "+acme.home+"/devices/b simulator")
		c.refuses("403", bob, "call /tenants/acme/users:add", "name=eve")
		c.ok(acme.token, "call /tenants/acme/users:reset_password", "name=acme.bob")
		c.refuses("401", bob, "set "+acme.home+"/devices/a:setpoint", "4")

		c.ok(c.token, "create /users/acme.support user")
		c.refuses("has no user", acme.token, "call /tenants/acme/users:reset_password", "name=support")
		c.ok(c.token, "create /roles/all role", `rules={"columns":[{"name":"pattern","type":"string"},{"name":"right","type":"string"}],"rows":[["/**","view"]]}`)
		c.ok(c.token, "set /users/acme.bob:roles", "all")
		for _, function := range []string{"reset_password", "create_token", "remove"} {
			c.refuses("403", acme.token, "call /tenants/acme/users:"+function, "name=bob")
		}
		if list := c.ok(acme.token, "call /tenants/acme/users:list")["users"]; !strings.Contains(list, "[[acme.admin administer true] [acme.bob custom true]]") {
			t.Errorf("the users: %s", list)
		}

		c.refuses("tenants remove", c.token, "remove /tenants/acme")
		c.ok(c.token, "call /tenants/acme:delete", "name=acme")
		for _, address := range []string{"/users/acme.admin:enabled", "/users/acme.bob:enabled", "/tenants/acme:allow", acme.home + ":allow"} {
			c.until(address, "absent")
		}
		c.until("/users/acme.support:enabled", "true")
		c.refuses("401", acme.token, "create "+acme.home+"/x folder")
	})
}

// TestOwnContextsBelowTenantsKeepWorking: /tenants was an ordinary path in the first release.
func TestOwnContextsBelowTenantsKeepWorking(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := startCloud(t, false)
	site := c.mountAsWorker("site", startCloudNode(t, "site", nil))
	c.ok(c.token, "create /workers/site/tenants/east/hall folder")
	site.ok(site.token, "create /tenants/acme tenant")
	c.ok(c.token, "create /workers/site/tenants/north/hall folder")

	c.refuses("403", c.token, "set /workers/site/system:tenant_worker", "true")
	site.ok(site.token, "set /system:tenant_worker", "true")
	c.refuses("this node has no tenant south", c.token, "create /workers/site/tenants/south/hall folder")
	c.refuses("this node has no tenant east", c.token, "create /workers/site/tenants/east/yard folder")
	site.ok(site.token, "create /tenants/east/yard folder")
}

func TestTenantCreatesNothingOnAnUnmarkedNode(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := startCloud(t, false)
	worker := c.mountAsWorker("w1", startCloudNode(t, "w1", nil))
	unplaced := func() {
		detail := func() string { return c.textAt("/tenants/acme:detail") }
		c.eventually(detail, func() bool { return strings.Contains(detail(), "w1 is not marked as a worker") })
	}
	c.ok(c.token, "create /tenants/acme tenant", "worker=w1")
	unplaced()
	c.refuses("w1 is not marked as a worker (set /system:tenant_worker", c.token, "call /tenants/acme/users:add", "name=admin")
	worker.ok(worker.token, "set /system:tenant_worker", "true")
	c.until("/tenants/acme:state", "ok")
	c.ok(c.token, "call /tenants/acme/users:add", "name=admin", "right=administer")
	token := c.ok(c.token, "call /tenants/acme/users:create_token", "name=admin")["token"]
	c.ok(token, "create /workers/w1/tenants/acme/x folder")

	// As after a restore from before the mark was set.
	worker.ok(worker.token, "set /system:tenant_worker", "false")
	worker.ok(worker.token, "remove /tenants/acme")
	c.until("/workers/w1/tenants/acme:allow", "absent")
	unplaced()
	c.refuses("not on its worker yet", token, "create /workers/w1/tenants/acme/y folder")
}

func TestTenantPlacement(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := startCloud(t, true)
	second := c.addWorker("w2")
	for _, want := range [][3]string{{"a", "300", "w1"}, {"b", "100", "w2"}, {"c", "100", "w2"}} {
		c.ok(c.token, "create /tenants/"+want[0]+" tenant", "max_devices="+want[1])
		c.until("/workers/"+want[2]+"/tenants/"+want[0]+":max_devices", want[1])
	}
	c.refuses("there is no worker", c.token, "create /tenants/d tenant", "worker=w3")
	c.refuses("changes only with a move", c.token, "set /tenants/a:worker", "w2")
	c.refuses("use /workers/w1/tenants/a", c.token, "create /tenants/a/devices/x simulator")
	c.refuses("this node has no tenant lost", c.token, "create /workers/w1/tenants/lost/routes/x folder")
	c.refuses("lower-case", c.token, "create /tenants/a.b tenant")

	c.worker.ok(c.worker.token, "set /tenants/a:allow", "0.0.0.0/0")
	c.worker.until("/tenants/a:allow", "")

	if err := second.stop(); err != nil {
		t.Fatal(err)
	}
	c.until("/tenants/b:state", "stale")
	c.eventually(func() string { return "the usage of a tenant on a stopped worker stays good" }, func() bool {
		reading, _ := c.Tree().Read(model.Address{Path: model.MustPath("/tenants/b"), Name: "devices"})
		return reading.Sample.Quality != model.QualityGood
	})
	if _, refusal := c.command(c.token, "call /tenants/b:delete", "name=b"); refusal == "" {
		t.Error("a tenant was deleted without its worker")
	}
	c.ok(c.token, "create /tenants/d tenant")
	c.until("/tenants/d:worker", "w1")
	c.ok(c.token, "set /tenants/b:max_devices", "7")
	runNodeWith(t, second.dir, second.password, func(cfg *config.Config) { cfg.Name = "w2" }).until("/tenants/b:max_devices", "7")
	c.until("/tenants/b:state", "ok")
}

func TestTenantSettingsAreBounded(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := startCloud(t, false)
	acme, large := c.addTenant("acme"), "description="+strings.Repeat("x", 900<<10)
	for i := range 18 {
		c.ok(acme.token, fmt.Sprintf("create /tenants/acme/dashboards/d%d dashboard", i), large)
	}
	c.refuses("would exceed 16 MiB", acme.token, "create /tenants/acme/dashboards/more dashboard", large)
	c.ok(acme.token, "create /tenants/acme/dashboards/small dashboard")
}

func TestTenantInheritsNoHistory(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := startCloud(t, false)
	history := func() string {
		return string(c.rest(c.token, "GET", "/history/tenants/acme/devices/a:setpoint", "").raw)
	}
	acme := c.addTenant("acme")
	c.ok(acme.token, "create /tenants/acme/devices/a simulator")
	c.ok(acme.token, "set /tenants/acme/devices/a:setpoint", "4711.25")
	c.eventually(history, func() bool { return strings.Contains(history(), "4711.25") })
	c.ok(c.token, "call /tenants/acme:delete", "name=acme")
	refusal := ""
	c.eventually(func() string { return refusal }, func() bool {
		_, refusal = c.command(c.token, "create /tenants/acme tenant")
		return refusal == ""
	})
	c.ok(c.token, "create /tenants/acme/devices/a simulator")
	if past := history(); strings.Contains(past, "4711.25") {
		t.Errorf("the new tenant has the history of the former one: %s", past)
	}
}

func TestTenantLearnsOfNoDeviceOfAFormerOne(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := startCloud(t, false)
	const device = "/tenants/acme/devices/a"
	former := c.addTenant("acme")
	c.ok(former.token, "create "+device+" simulator")
	at, _ := c.tree.Lookup(model.MustPath(device))
	event := model.Event{Time: model.TimeOf(time.Now()), Name: "message", Severity: model.SeverityInfo, Message: secretWord}
	if _, err := c.logs.All[model.LogEvent].Offer(t.Context(), at.ID, []model.Event{event}, nil); err != nil {
		t.Fatal(err)
	}
	events := func(of tenant) string { return string(c.rest(of.token, "GET", "/search", "").raw) }
	c.eventually(func() string { return events(former) }, func() bool { return leaks(events(former)) })
	c.ok(c.token, "call /tenants/acme:delete", "name=acme")
	c.eventually(func() string { return "the former history is deleted" }, func() bool {
		done, err := c.history.Forget(t.Context(), model.MustPath("/tenants/acme"))
		return done && err == nil
	})

	acme := c.addTenant("acme")
	c.ok(acme.token, "remove /tenants/acme/devices")
	if found := events(acme); leaks(found) {
		t.Errorf("without its folder of devices, the new tenant finds %s", found)
	}
	c.ok(acme.token, "create "+device+" tcp", "address=127.0.0.1:1", "enabled=false")
	if next, _ := c.tree.Lookup(model.MustPath(device)); next.SettingNamed("earlier_device").Text() != "" {
		t.Error("the new tenant is told of an earlier device")
	}
}

func TestTenantLearnsNoFiguresOfAFullNode(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := &cloud{running: startCloudNode(t, "front", func(cfg *config.Config) { cfg.Ceilings.Contexts = 100 })}
	acme := c.addTenant("acme")
	for i := 0; ; i++ {
		if _, refusal := c.command(acme.token, fmt.Sprintf("create /tenants/acme/f%d folder", i)); refusal != "" || i > 100 {
			if !strings.Contains(refusal, "the node is full") {
				t.Errorf("after %d folders: %q", i, refusal)
			}
			return
		}
	}
}

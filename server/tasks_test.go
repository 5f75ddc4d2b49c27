package server

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"banyan/access"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
)

// taskUser works with tasks on a node as one user. Settings and arguments are written NAME=TEXT.
type taskUser struct {
	t    *testing.T
	node *Node
	who  access.Principal
}

func (u taskUser) try(op controller.Op, path, name string, pairs ...string) (controller.Arguments, error) {
	q := router.Request{Op: op, Path: model.MustPath(path), Name: name}
	types := map[string]model.Type{"run": model.TypeInt64, "async": model.TypeBool, "live": model.TypeBool}
	if op == controller.OpCreate {
		q.Kind, q.Name = name, ""
		for _, s := range u.node.kinds[name].Schema.Settings {
			types[s.Name] = s.Type
		}
	}
	for _, pair := range pairs {
		name, text, _ := strings.Cut(pair, "=")
		v := model.String(text)
		if typ, known := types[name]; known {
			v, _ = model.ParseText(typ, text)
		}
		q.Arguments = append(q.Arguments, model.Argument{Name: name, Value: v})
	}
	done, err := u.node.Router().Execute(u.t.Context(), u.who, q)
	return controller.ArgumentsOf(done.Results), err
}

func (u taskUser) create(path, kind string, settings ...string) {
	u.t.Helper()
	if _, err := u.try(controller.OpCreate, path, kind, settings...); err != nil {
		u.t.Fatal(err)
	}
	u.until(func() (string, bool) { _, there := u.node.Tree().Lookup(model.MustPath(path)); return "absent", there })
}

func (u taskUser) set(path, name string, v model.Value) {
	u.t.Helper()
	if _, err := u.node.Router().Execute(u.t.Context(), u.who, setRequest(path, name, v)); err != nil {
		u.t.Fatal(err)
	}
}

// say calls a function, and returns its error, or the texts of its results on one line.
func (u taskUser) say(path, function string, arguments ...string) string {
	results, err := u.try(controller.OpCall, path, function, arguments...)
	if err != nil {
		return model.KindOf(err).String() + ": " + err.Error()
	}
	words := []string{results["status"].Text(), results["result"].Text(), results["error"].Text(), results["output"].Text()}
	if runs := results["runs"]; !runs.IsNone() {
		for _, row := range runs.Table().Rows {
			words = append(words, fmt.Sprintf("%s/%s/%s/%s %s", row[0], row[1], row[3], row[5], row[7].Text()))
		}
	}
	return strings.Join(strings.Fields(strings.Join(words, " ")), " ")
}

func (u taskUser) expect(want, path, function string, arguments ...string) {
	u.t.Helper()
	if got := u.say(path, function, arguments...); !strings.Contains(got, want) {
		u.t.Errorf("%s:%s %q: got %q, want %q", path, function, arguments, got, want)
	}
}

// await waits until the runs of a task, each NUMBER/STATUS/TRIGGER/ATTEMPTS, begin with a text.
func (u taskUser) await(path, want string) {
	u.t.Helper()
	u.until(func() (string, bool) { got := u.say(path, "runs"); return got, strings.HasPrefix(got, want) })
}

func (u taskUser) awaitValue(path, name, want string) {
	u.t.Helper()
	u.until(func() (string, bool) {
		r, _ := u.node.Tree().Read(model.Address{Path: model.MustPath(path), Name: name})
		got := fmt.Sprint(r.Sample.Value, " ", r.Sample.Quality)
		return got, strings.Contains(got, want)
	})
}

func (u taskUser) until(holds func() (string, bool)) {
	u.t.Helper()
	waittest.Eventually(u.t, func() error {
		if got, ok := holds(); !ok {
			return fmt.Errorf("it stays %q", got)
		}
		return nil
	})
}

func TestTaskRights(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	n.simulator("/devices/sim")
	admin := taskUser{t, n.Node, n.admin()}
	eve := taskUser{t, n.Node, n.user("eve", rule("/tasks/**", model.RightConfigure))}
	const source = `script=print("private")
result = get("/devices/sim:poll_interval")`
	admin.create("/tasks/a", "task", source)
	admin.expect(`ok "1h0m0s" private`, "/tasks/a", "run")

	eve.expect("denied", "/tasks/a", "run")
	eve.expect("denied", "/tasks/a", "log", "run=1")
	eve.expect("failed", "/tasks/a", "test", "live=true")
	admin.set("/tasks/a", "shared", model.Bool(true))
	if got := eve.say("/tasks/a", "run"); got != `ok "1h0m0s"` {
		t.Errorf("a shared task: %q", got)
	}

	// Editing makes eve the author, and shows her nothing of earlier runs.
	eve.set("/tasks/a", "retries", model.Int64(0))
	admin.expect("failed line 2", "/tasks/a", "run")
	eve.expect("denied", "/tasks/a", "log", "run=1")
	eve.expect("failed line 2", "/tasks/a", "log", "run=3")
	for _, script := range []string{
		`set("/devices/sim:setpoint", 1)`, `call("/devices/sim:poll_now")`, `history("/devices/sim:setpoint")`, `read("/devices/sim:state")`,
	} {
		eve.expect("failed line 1", "/tasks/a", "test", "live=true", "script="+script)
	}
	eve.expect("ok [[],[]]", "/tasks/a", "test", `script=result = [find("/devices/*:*"), query("setpoint")]`)
	admin.expect("a secret cannot be read", "/tasks/a", "test", `script=get("/users/eve:password")`)

	// She is not triggered by events that she may not see.
	eve.create("/tasks/spy", "task", `on_event=name == "probe"`, `script=result = input["message"]`)
	for _, path := range []string{"/devices/sim", "/tasks/a"} {
		n.post("/v1/events?path="+path, n.token, `{"name": "probe", "message": "at `+path+`"}`)
	}
	eve.await("/tasks/spy", "1/ok/event/1")
	eve.expect("at /tasks/a", "/tasks/spy", "log", "run=1")

	n.must(router.Request{Op: controller.OpRemove, Path: model.MustPath("/users/eve"), Below: true})
	n.user("eve", rule("/**", model.RightConfigure))
	admin.expect("skipped the task's author no longer exists", "/tasks/a", "run")
}

func TestTaskTriggers(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	admin := taskUser{t, n.Node, n.admin()}
	admin.create("/devices/sim", "simulator", "poll_interval=200ms")
	admin.create("/tasks/tick", "task", "schedule=@every 1s", "script=result = trigger.kind")
	admin.create("/tasks/fan", "task", "on_alert=/alerts/hot", "on_alert_clear=/alerts/hot, /alerts/cold", `script=
if input["active"]:
    set(input["path"] + ":setpoint", 20)
result = input["active"]`)
	admin.create("/alerts/hot", "alert", "watch=/devices/*:setpoint", "when=value > 900")
	admin.create("/tasks/hook", "task", "shared=true", `script=set("/devices/sim:setpoint", input["to"])`+"\nresult = trigger.kind")
	n.user("sender", rule("/tasks/hook", model.RightOperate))
	token := n.login("sender", "correct horse")
	admin.awaitValue("/devices/sim", "setpoint", "good")

	post := func(query, key, body string) string {
		q, _ := http.NewRequestWithContext(t.Context(), http.MethodPost, n.url()+"/v1/tasks?"+query, strings.NewReader(body))
		q.Header = http.Header{"Authorization": {"Bearer " + token}, "Idempotency-Key": {key}}
		response, err := n.client.Do(q)
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		var answer struct {
			Run, Result any
			Detail      string
		}
		_ = json.NewDecoder(response.Body).Decode(&answer)
		if strings.Contains(answer.Detail, "Idempotency-Key") {
			answer.Result = "key"
		}
		return fmt.Sprint(response.StatusCode, " ", answer.Run, " ", answer.Result)
	}
	for _, test := range [][4]string{
		{"path=/tasks/hook&wait=true", "k", `{"to": 950}`, "200 1 webhook"},
		{"path=/tasks/hook&wait=true", "k", `{"to": 950}`, "200 1 webhook"},
		{"path=/tasks/hook&wait=true", "k", `{"to": 951}`, "400 <nil> key"},
		{"path=/tasks/hook&wait=true", "", `to=1`, "422 2 <nil>"},
		{"path=/tasks/hook", "", strings.Repeat("x", 256<<10+1), "400 <nil> <nil>"},
		{"path=/tasks/tick", "", "", "404 <nil> <nil>"},
	} {
		if got := post(test[0], test[1], test[2]); got != test[3] {
			t.Errorf("%s %.20s: got %s, want %s", test[0], test[2], got, test[3])
		}
	}
	admin.await("/tasks/fan", "2/ok/alert/1 1/ok/alert/1")
	admin.expect("ok false", "/tasks/fan", "log", "run=2")
	admin.until(func() (string, bool) {
		got := admin.say("/tasks/tick", "log", "run=1")
		return got, got == `ok "schedule"`
	})
	admin.until(func() (string, bool) {
		got := admin.say("/tasks/hook", "test", `script=result = [s.value for s in history("/devices/sim:setpoint", since="1h") if s.good][-1]`)
		return got, got == "ok 20.0"
	})
	admin.expect("ok would set /devices/sim:setpoint to 5", "/system", "test_task", `script=set("/devices/sim:setpoint", 5)`)
	admin.expect("ok 20.0", "/system", "test_task", `script=result = get("/devices/sim:setpoint")`)
}

func TestTaskLoopsEnd(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	admin := taskUser{t, n.Node, n.admin()}
	admin.create("/tasks/self", "task", `script=call(trigger.task + ":run")`)
	admin.create("/tasks/ping", "task", `on_event=name == "ball"`, `script=emit("ping", name="ball")`)
	admin.create("/tasks/pong", "task", `on_event=name == "ball"`, `script=emit("pong", name="ball")`)
	admin.expect("ok", "/tasks/self", "run")
	admin.expect("ok", "/tasks/ping", "run")
	admin.await("/tasks/self", "10/skipped/call/0 tasks triggered each other more than 8 times")
	admin.await("/tasks/pong", "5/skipped/event/0 tasks triggered each other")
	admin.await("/tasks/ping", "5/ok/event/1")

	admin.create("/tasks/slow", "task", "rate_limit=1")
	admin.expect("ok", "/tasks/slow", "run")
	admin.expect("waiting", "/tasks/slow", "run", "async=true")
	admin.awaitValue("/tasks/slow", "problem", "rate_limit allows 1 a minute")
}

func TestTaskRunsSurviveRestart(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	admin := taskUser{t, n.Node, n.admin()}
	const hangs = `script=if trigger.attempt == 1 and input == "hang": sleep("1h")`
	admin.create("/tasks/once", "task", "timeout=1h", hangs, `on_event=name == "probe"`)
	admin.create("/tasks/again", "task", "timeout=1h", hangs, "retries=1", "retry_delay=10ms")
	admin.create("/tasks/flaky", "task", "script=print(trigger.attempt)\nfail('no')", "retries=2", "retry_delay=10ms", "keep_runs=1")
	admin.create("/tasks/gone", "task", "timeout=1h", hangs)
	admin.expect("failed", "/tasks/flaky", "run")
	admin.expect("failed line 2, column 5: fail: no 3", "/tasks/flaky", "run")
	for _, path := range []string{"/tasks/once", "/tasks/again", "/tasks/gone"} {
		admin.say(path, "run", "input=hang", "async=true")
		admin.await(path, "1/running")
	}
	n.post("/v1/events", n.token, `{"name": "probe", "message": "before"}`)
	admin.await("/tasks/once", "2/waiting/event/0 1/running")
	admin.say("/tasks/gone", "cancel", "run=1")
	admin.await("/tasks/gone", "1/canceled/call/1 by admin")
	gone, _ := n.Tree().Lookup(model.MustPath("/tasks/gone"))
	n.must(router.Request{Op: controller.OpRemove, Path: gone.Path})
	if err := n.stop(); err != nil {
		t.Fatal(err)
	}

	n = runNode(t, n.dir, n.password)
	admin.node = n.Node
	n.post("/v1/events", n.token, `{"name": "probe", "message": "after"}`)
	admin.await("/tasks/once", "3/ok/event/1 2/ok/event/1 1/interrupted/call/1")
	admin.expect(`ok`, "/tasks/once", "log", "run=3")
	admin.await("/tasks/again", "1/ok/call/2")
	admin.expect("fail: no 3", "/tasks/flaky", "log", "run=2")
	admin.expect("not-found", "/tasks/flaky", "log", "run=1")
	admin.awaitValue("/tasks/flaky", "failed_total", "2 good")
	err := n.store.Records(t.Context(), "tasks", "", func(key string, _ []byte) error {
		if strings.Contains(key, " "+gone.ID.String()+" ") {
			return fmt.Errorf("the removed task still has the record %q", key)
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
}

// TestTasksAcrossALink also stops runaways, during which the link must stay up and carry requests.
func TestTasksAcrossALink(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	linkUp(berlin, hq, "berlin", "/sites/berlin", "configure")
	admin := taskUser{t, hq.Node, administrator}
	hq.waits("/links/berlin:state", is("up good"))
	const device = "/sites/berlin/devices/sim"
	taskUser{t, berlin.Node, administrator}.create("/devices/sim", "simulator", "poll_interval=200ms")
	admin.awaitValue(device, "setpoint", "good")
	admin.create("/tasks/remote", "task", `script=set("`+device+`:setpoint", 42)`)
	admin.expect("ok", "/tasks/remote", "run")
	admin.awaitValue(device, "setpoint", "42 good")

	for name, test := range map[string][3]string{
		"spin": {"timeout=500ms", "while True: pass", "time limit"},
		"hog":  {"memory=32", "x = []\nwhile True: x.append([0] * 100000)", "memory limit"},
	} {
		path := "/sites/berlin/tasks/" + name
		admin.create(path, "task", test[0], "script="+test[1])
		admin.expect("exceeded its "+test[2], path, "run")
		admin.awaitValue(path, "problem", "run 1 exceeded its "+test[2])
		if !strings.Contains(berlin.log.String(), "task=/tasks/"+name) {
			t.Errorf("the log does not name %s", name)
		}
	}
	admin.create("/sites/berlin/tasks/endless", "task", "timeout=1h", "script=while True: pass")
	admin.say("/sites/berlin/tasks/endless", "run", "async=true")
	admin.awaitValue("/sites/berlin/tasks/endless", "running", "1 good")
	admin.expect("ok", "/tasks/remote", "run")
	admin.set("/sites/berlin/tasks/endless", "enabled", model.Bool(false))
	admin.await("/sites/berlin/tasks/endless", "1/canceled")

	berlin.stop()
	admin.awaitValue(device, "setpoint", "stale")
	for script, want := range map[string]string{
		`get(A)`: "the value is uncertain (stale)", `r = read(A); result = [r.good, r.value, r.last]`: "ok [false,null,42.0]",
		`query("sum(setpoint)")`: "partial=True", `history(A)`: "node berlin did not answer",
	} {
		admin.expect(want, "/tasks/remote", "test", "script=A = '"+device+":setpoint'\n"+script)
	}
}

package tasks

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"banyan/access"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/moduletest"
)

// start runs the module without history, queries and alerts.
func start(t *testing.T) *moduletest.Node {
	return moduletest.Start(t, func(n *moduletest.Node) []controller.Module {
		return []controller.Module{New(Config{Env: n.Env, Router: n.Router, Logs: n.Logs}).Module()}
	})
}

// runsOf describes the runs of a task, newest first, each as NUMBER/STATUS/TRIGGER/ATTEMPTS and its error.
func runsOf(u moduletest.User, path string) string {
	var runs []string
	for _, row := range u.Call(path + ":runs")["runs"].Table().Rows {
		runs = append(runs, fmt.Sprintf("%s/%s/%s/%s %s", row[0], row[1], row[3], row[5], row[7].Text()))
	}
	return strings.Join(runs, "; ")
}

func awaitRuns(t *testing.T, u moduletest.User, path, prefix string) {
	t.Helper()
	waittest.Eventually(t, func() error {
		if runs := runsOf(u, path); !strings.HasPrefix(runs, prefix) {
			return fmt.Errorf("the runs of %s are %q, want %q", path, runs, prefix)
		}
		return nil
	})
}

func TestTaskSettingsAreChecked(t *testing.T) {
	t.Parallel()
	admin := start(t).Admin()
	for setting, want := range map[string]string{
		"script=x = 1\nif x\n  y": "line 3, column 1",
		"schedule=61 * * * *":     "not a schedule",
		"schedule=@every 1ms":     "from 1s to 24h",
		"timezone=Mars":           "no time zone",
		"on_event=severity >":     "on_event",
		"on_alert=hot":            "on_alert",
		"memory=1":                "1 is outside of 16 to 1024",
		"timeout=2h":              "timeout",
		"author=root":             "written by the node",
	} {
		admin.Refused(model.KindInvalid, want).Create("/tasks/bad", kind, setting)
	}
}

func TestTaskKeepsTheScopeOfItsAuthor(t *testing.T) {
	t.Parallel()
	writer := start(t).AddUser("writer", "/**,configure")
	scope, err := access.NewScope("token deploy", []access.Rule{{Pattern: model.MustPattern("/tasks/**"), Right: model.RightConfigure}})
	if err != nil {
		t.Fatal(err)
	}
	scoped := writer
	scoped.Principal.Scope = scope

	scoped.Create("/tasks/narrow", kind, "shared=true", `script=get("/devices/sim:setpoint")`)
	if got := writer.Call("/tasks/narrow:run")["error"].Text(); !strings.Contains(got, "limited to the scope of token deploy") {
		t.Errorf("the run's error is %q", got)
	}
}

func TestTaskScheduleAfterAnOutage(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(12 * time.Hour) // a bubble begins at midnight UTC
		noon := time.Now()
		n := start(t)
		admin := n.Admin()
		const daily = "schedule=0 22 * * *" // 13:00 UTC
		admin.Create("/tasks/late", kind, daily, "timezone=Asia/Tokyo", "catch_up=2h")
		admin.Create("/tasks/punctual", kind, daily, "timezone=Asia/Tokyo")
		for _, path := range []string{"/tasks/late", "/tasks/punctual"} {
			admin.Await(path+":next_run", model.TimeOf(noon.Add(time.Hour)).String())
		}

		n.Stop()
		time.Sleep(26 * time.Hour) // two runs were due, the later one an hour ago
		n.Restart()
		awaitRuns(t, admin, "/tasks/late", "1/ok/schedule/1")
		awaitRuns(t, admin, "/tasks/punctual", "1/skipped/schedule/0 it was due at")
		admin.Await("/tasks/late:next_run", model.TimeOf(noon.Add(49*time.Hour)).String())
		if runs := runsOf(admin, "/tasks/late"); strings.Contains(runs, "2/") {
			t.Errorf("the outage made more than one run: %s", runs)
		}
	})
}

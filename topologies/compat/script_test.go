package compat

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"sync/atomic"
	"testing"

	"banyan/internal/needs"
	"banyan/internal/porttest"
)

// TestHeavyScriptHasTheEffectsOfItsRelease runs one set-up script on a release and on a fresh node of
// this checkout, and then upgrades the first. The same senders and faults must have the same effects on
// all three, apart from the exceptions.
func TestHeavyScriptHasTheEffectsOfItsRelease(t *testing.T) {
	needs.Time(t)
	release, current := versions(t)
	old, fresh := runScript(t, release, release), runScript(t, release, current)

	old.breakChecks("before")
	fresh.breakChecks("before")
	onFresh := fresh.exercise("before")
	released := old.exercise("before")
	released.requireOnFresh(t, release, onFresh)

	old.stop()
	old.start(current)
	old.breakChecks("after")
	released.requireOnUpgraded(t, release, old.exercise("after"))
}

// scripted is a node that a script has set up, with the servers around it.
type scripted struct {
	*node
	minor  int // of the release that the script was written for
	pages  *pathPager
	syslog string
	broken map[string]*atomic.Bool // whether the web service of each round fails
}

// exporterPage is a node_exporter whose file system is 93 % full.
const exporterPage = `node_exporter_build_info{version="1.5.0"} 1
node_filesystem_size_bytes{device="/dev/sda1",fstype="ext4",mountpoint="/archive"} 1e12
node_filesystem_avail_bytes{device="/dev/sda1",fstype="ext4",mountpoint="/archive"} 7e10
node_filesystem_free_bytes{device="/dev/sda1",fstype="ext4",mountpoint="/archive"} 7e10
node_filesystem_readonly{device="/dev/sda1",fstype="ext4",mountpoint="/archive"} 0
node_load1 0.5
`

// runScript sets up a new node of v with what release had. It adds all that both rounds use, so that the
// upgraded node needs no new setting.
func runScript(t *testing.T, release, v version) *scripted {
	s := &scripted{
		node: newNode(t, v, "plant"), minor: release.minor(t), pages: &pathPager{},
		syslog: "127.0.0.1:" + porttest.ReservePort(t), broken: map[string]*atomic.Bool{},
	}
	mux := http.NewServeMux()
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	mux.Handle("/hook", s.pages)
	mux.HandleFunc("/metrics", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/plain; version=0.0.4")
		fmt.Fprint(w, exporterPage)
	})

	s.cli("create", "/devices/syslog", "syslog", "tcp="+s.syslog)
	s.cli("create", "/devices/archive", "prometheus", "url="+server.URL+"/metrics", "poll_interval=1s")
	for _, round := range rounds {
		s.addSlowPollers(round, mux, server.URL)
	}
	if s.minor < 2 { // it has no alerts, tasks or queries
		return s
	}

	s.cli("create", "/metrics/default", "metrics-receiver")
	s.cli("create", "/channels/ops", "webhook", "url="+server.URL+"/hook")
	s.cli("create", "/routes/ops", "route", "channel=/channels/ops", "definitions=/alerts/device-down,/alerts/full", "group_interval=1s")
	s.cli("create", "/alerts/full", "alert", "watch=/devices/**:used_percent", "when=value > 90", "severity=critical")
	s.cli("create", "/tasks/clean", "task", "on_alert=/alerts/full", `script=emit("cleaning " + input["path"], name="cleaning")`)
	for _, round := range rounds {
		s.cli("create", "/devices/disk-"+round, "push")
	}
	return s
}

// addSlowPollers adds a program and a POST request that run once a month, and are never repeated early.
func (s *scripted) addSlowPollers(round string, mux *http.ServeMux, url string) {
	const monthly = "poll_interval=720h"

	program := s.file("data/exec/backup-" + round)
	text := fmt.Sprintf("#!/bin/sh\ntest ! -e '%s' && echo age=1\n", s.file("broken-"+round))
	if err := os.MkdirAll(s.file("data/exec"), 0o700); err != nil {
		s.t.Fatal(err)
	}
	if err := os.WriteFile(program, []byte(text), 0o700); err != nil {
		s.t.Fatal(err)
	}
	s.cli("create", "/devices/backup-"+round, "exec", "program="+program, "points=age:int64", monthly)

	broken := &atomic.Bool{}
	s.broken[round] = broken
	mux.HandleFunc("/export-"+round, func(w http.ResponseWriter, _ *http.Request) {
		if broken.Load() {
			w.WriteHeader(http.StatusInternalServerError)
		}
	})
	s.cli("create", "/devices/export-"+round, "http", "url="+url+"/export-"+round, "method=POST", monthly)
}

var slowPollers = []string{"backup", "export"}

// breakChecks makes exactly one poll of each slow poller fail. A request stands in for the schedule.
func (s *scripted) breakChecks(round string) {
	s.await(`^([3-9]|\d\d+) `, "get", "/devices/archive:polls") // so every device has had the poll that follows its start
	for _, name := range slowPollers {
		s.await(`^ok `, "get", "/devices/"+name+"-"+round+":state")
	}

	s.broken[round].Store(true)
	if err := os.WriteFile(s.file("broken-"+round), nil, 0o600); err != nil {
		s.t.Fatal(err)
	}
	for _, name := range slowPollers {
		device := "/devices/" + name + "-" + round
		_, _ = s.version.run(s.home, "", "call", device+":poll_now") // it fails with the poll
		s.await(`^failed `, "get", device+":state")
	}
}

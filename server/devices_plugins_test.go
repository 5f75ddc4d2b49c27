package server

import (
	"fmt"
	"math"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"
)

// near waits for a good number that agrees with an independent measurement, which may move.
func (r *running) near(address string, tolerance float64, measure func() float64) {
	r.t.Helper()
	path, name, _ := strings.Cut(address, ":")
	r.eventually(func() string {
		return fmt.Sprintf("%s is %s, want %v; %s", address, r.textAt(address), measure(), r.textAt(strings.Join(strings.Split(path, "/")[:3], "/")+":problems"))
	}, func() bool {
		reading, _ := r.Tree().Read(model.Address{Path: model.MustPath(path), Name: name})
		got, err := strconv.ParseFloat(r.textAt(address), 64)
		return err == nil && reading.Sample.Quality == model.QualityGood && math.Abs(got-measure()) <= tolerance
	})
}

// procNumber returns a measurement: the number after a prefix in a file of /proc.
func procNumber(t *testing.T, file, prefix string) func() float64 {
	return func() (number float64) {
		text, err := os.ReadFile("/proc/" + file)
		_, rest, _ := strings.Cut(string(text), prefix)
		if _, wrong := fmt.Sscan(rest, &number); err != nil || wrong != nil {
			t.Fatal(err, wrong)
		}
		return number
	}
}

func rootSize(t *testing.T) float64 {
	var root syscall.Statfs_t
	if err := syscall.Statfs("/", &root); err != nil {
		t.Fatal(err)
	}
	return float64(root.Blocks) * float64(root.Bsize)
}

// TestHeavyDebianPlugins runs monitoring-plugins-basic from where it is installed.
func TestHeavyDebianPlugins(t *testing.T) {
	needs.Time(t)
	needs.Program(t, "/usr/lib/nagios/plugins/check_load")
	t.Parallel()
	const folder = "/usr/lib/nagios/plugins"
	n, mail := startNode(t), newInbox(t)
	n.ok(n.token, "create /channels/hook webhook", "url=http://"+mail.address)
	n.ok(n.token, "create /routes/all route", "channel=/channels/hook", "labels=check=plugin", "group_wait=0s", "group_interval=0s")
	add := func(name, plugin string, arguments ...string) {
		n.ok(n.token, "create /devices/"+name+" nagios", "program="+folder+"/"+plugin, "arguments="+strings.Join(arguments, "\n"), "poll_interval=500ms", "timeout=1m")
	}
	add("load", "check_load", "-w", "9000,9000,9000", "-c", "9999,9999,9999")
	n.untilError("/devices/load", "not allowed")
	if err := os.WriteFile(filepath.Join(filepath.Dir(addProgram(t, n.dir, "unused", "")), "allowed-plugins"), []byte(folder+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	n.near("/devices/load/perfdata/load1:value", 0.1, procNumber(t, "loadavg", ""))
	n.until("/devices/load/perfdata/load1:critical", "9999.000")
	add("disk", "check_disk", "-w", "0%", "-c", "0%", "-p", "/")
	n.near("/devices/disk/perfdata/root:max", 1<<20, func() float64 { return rootSize(t) })

	// check_ftp is a symbolic link to check_tcp, which behaves by the name that it is called by.
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	var greeting atomic.Value
	greeting.Store("220 ready\r\n")
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			_, _ = fmt.Fprint(conn, greeting.Load())
			conn.Close()
		}
	}()
	_, port, _ := net.SplitHostPort(listener.Addr().String())
	add("ftp", "check_ftp", "-H", "127.0.0.1", "-p", port, "-M", "crit", "-t", "50")
	output := func() string { return n.textAt("/devices/ftp:output") }
	n.untilText(output, "FTP OK")
	greeting.Store("421 closed for repairs\r\n")
	n.untilText(mail.String, "ftp: FTP CRITICAL")
	n.until("/devices/ftp:state", "ok")
	greeting.Store("220 ready\r\n")
	n.untilText(mail.String, `"resolved"`)

	add("vague", "check_dummy", "3", "no idea")
	n.untilText(mail.String, "vague: UNKNOWN: no idea")
	n.ok(n.token, "set /devices/vague:arguments", "2\nnow it is clear")
	n.untilText(mail.String, "vague: CRITICAL: now it is clear")
	n.until("/devices/vague:state", "ok")

	// The text follows the plugin while the level stays, and notifies nobody.
	n.ok(n.token, "set /devices/vague:arguments", "2\nanother cause")
	n.untilText(func() string { return n.expectStatus("alerts", http.StatusOK, n.token, "/api/v1/alerts") }, "vague: CRITICAL: another cause")
	add("later", "check_dummy", "2", "last")
	n.untilText(mail.String, "later: CRITICAL: last")
	if strings.Count(mail.String(), "another cause") > 0 {
		t.Error(mail.String())
	}
}

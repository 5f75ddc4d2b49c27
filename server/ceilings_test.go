package server

import (
	"fmt"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"banyan/devices"
	"banyan/internal/doctor"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/server/internal/core/config"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
)

// TestCeilings checks that exceeding a resource limit by any route is refused with a hint, and that
// the doctor reports it.
func TestCeilings(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	dir := t.TempDir()
	made, err := Init(t.Context(), dir, "berlin", nil)
	if err != nil {
		t.Fatal(err)
	}
	n := runNodeWith(t, dir, made.Password, func(c *config.Config) { c.Ceilings = config.Ceilings{Contexts: 100, Devices: 3, Connections: 10} })
	create := func(path, kind string) error {
		_, err := n.execute(n.admin(), router.Request{Op: controller.OpCreate, Path: model.MustPath(path), Kind: kind})
		return err
	}
	refused := func(err error, what string) {
		t.Helper()
		if model.KindOf(err) != model.KindExhausted || !strings.Contains(err.Error(), "limits: "+what) {
			t.Errorf("%s: %v", what, err)
		}
	}
	for i := range 3 {
		if err := create(fmt.Sprintf("/devices/d%d", i), "simulator"); err != nil {
			t.Fatal(err)
		}
	}
	n.devices.Reconcile(t.Context())
	refused(create("/devices/d3", "simulator"), "devices")
	if err := create("/devices/hall", "folder"); err != nil {
		t.Errorf("a folder is no device: %v", err)
	}
	for i := 0; err == nil; i++ {
		if err = create(fmt.Sprintf("/place-%d", i), "folder"); i > 100 {
			t.Fatal("there is no end")
		}
	}
	refused(err, "contexts")
	// Contexts that a device discovers count too.
	n.must(setRequest("/devices/d0", "points", model.Int64(100)))
	n.must(setRequest("/devices/d0", "group_size", model.Int64(1)))
	_, _ = n.execute(n.admin(), router.Request{Op: controller.OpCall, Path: model.MustPath("/devices/d0"), Name: devices.FunctionPollNow})
	if have, _ := n.Tree().Count(); have > 100 {
		t.Errorf("there are %d contexts", have)
	}
	if f := worst(t, n.system.Examine(t.Context(), n.admin()), "limits"); f.State != doctor.Failed || f.Remedy == "" {
		t.Errorf("%+v", f)
	}
}

// TestConnectionsAreCounted checks that only authenticated connections count towards the limit. One
// more is refused with a hint, and is served once another has closed.
func TestConnectionsAreCounted(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	dir := t.TempDir()
	made, err := Init(t.Context(), dir, "berlin", nil)
	if err != nil {
		t.Fatal(err)
	}
	n := runNodeWith(t, dir, made.Password, func(c *config.Config) { c.Ceilings = config.Ceilings{Connections: 10} })
	ask := func(client *http.Client) (status int, said string) {
		status, raw := n.postBy(client, "/banyan.api.v1.SessionService/Who", n.token, "{}")
		return status, string(raw)
	}
	n.client.CloseIdleConnections()
	waittest.Within(t, 10*time.Second, waittest.Condition("nobody is inside", func() bool { return n.listeners[config.DoorAPI].Stats().Inside == 0 }))
	for range 12 {
		conn, err := net.Dial("tcp", n.APIAddress())
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
	}
	var all []*http.Client
	for range 10 {
		client := n.anotherClient()
		all = append(all, client)
		if status, said := ask(client); status != http.StatusOK {
			t.Fatal(status, said)
		}
	}
	if f := worst(t, n.system.CeilingsFound(n.admin()), "limits"); f.State != doctor.Failed || !strings.Contains(f.Detail, "10 connections") {
		t.Errorf("%+v", f)
	}
	if status, said := ask(n.client); status != http.StatusTooManyRequests || !strings.Contains(said, "10 connections are open") || n.listeners[config.DoorAPI].Stats().Full == 0 {
		t.Errorf("one more than there may be: %d, %s", status, said)
	}
	all[0].CloseIdleConnections()
	waittest.Within(t, 10*time.Second, waittest.Condition("there is room", func() bool { status, _ := ask(n.client); return status == http.StatusOK }))
}

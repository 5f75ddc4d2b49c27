package server

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/events/eventrecorder"

	"connectrpc.com/connect"
)

// TestEventsLeaveRoomForAlerts checks that events are refused with a reason when the disk is nearly
// full, which leaves the remaining space to alerts, settings and their audit rows. The node raises an
// alert, and accepts events again once there is space.
func TestEventsLeaveRoomForAlerts(t *testing.T) {
	needs.Root(t)
	// Not parallel: its small disk has run full on a starved machine.
	disk := t.TempDir()
	if err := syscall.Mount("tmpfs", disk, "tmpfs", 0, "size=64m"); err != nil {
		t.Fatalf("a file system in memory, which needs root: %v", err)
	}
	t.Cleanup(func() { _ = syscall.Unmount(disk, syscall.MNT_DETACH) })
	dir := filepath.Join(disk, "node")
	made, err := Init(t.Context(), dir, "berlin", nil)
	if err != nil {
		t.Fatal(err)
	}
	n := runNode(t, dir, made.Password)
	add := func(log, message string) error {
		_, err := n.eventsAPI(n.token).Append(t.Context(), &apiv1.AppendRequest{Path: "/system", Log: log, Events: []*apiv1.Event{{Message: message}}})
		return err
	}
	alerts, err := n.eventsAPI(n.token).Tail(t.Context(), &apiv1.TailRequest{Log: "alert", Filter: &apiv1.EventFilter{Path: "/events"}})
	if err != nil || !alerts.Receive() {
		t.Fatal(err, alerts.Err())
	}
	defer alerts.Close()
	told := func(that string) {
		t.Helper()
		if !alerts.Receive() || !strings.Contains(messagesOf(alerts.Msg().GetEvents()), that) {
			t.Fatalf("instead of %q the node alerts of %v, %v", that, alerts.Msg(), alerts.Err())
		}
	}
	if err := add("", "while there is room"); err != nil {
		t.Fatal(err)
	}

	filler := filepath.Join(disk, "filler")
	free, _, reserve := eventrecorder.DiskRoom(disk)
	if err := os.WriteFile(filler, make([]byte, free-reserve*3/4), 0o600); err != nil {
		t.Fatal(err)
	}
	err = add("", "too much")
	if connect.CodeOf(err) != connect.CodeResourceExhausted || !strings.Contains(err.Error(), "reserved for alerts") {
		t.Errorf("on a nearly full disk an event is answered with %v", err)
	}
	told("events are refused")
	for i := range 100 {
		if err := add("alert", "it burns"); err != nil {
			t.Fatalf("an alert: %v", err)
		}
		n.must(router.Request{Op: controller.OpSet, Path: controller.EventsPath, Name: eventrecorder.SettingKeepFor, Value: model.Duration(time.Duration(i+1) * time.Hour)})
	}

	if gaps := n.changesAt(n.token, "path=/events").Gaps; len(gaps) != 1 || gaps[0].Cause != "disk-full" {
		t.Errorf("the changes have the gaps %v", gaps)
	}

	if err := os.Remove(filler); err != nil {
		t.Fatal(err)
	}
	told("accepted again")
	if err := add("", "room again"); err != nil {
		t.Errorf("with room again: %v", err)
	}
	if all := messagesOf(n.readEvents(n.token, &apiv1.ReadRequest{})); all != "while there is room room again" {
		t.Errorf("kept are: %s", all)
	}
}

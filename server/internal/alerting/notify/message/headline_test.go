package message

import (
	"strings"
	"testing"
)

func notificationOf(event string, a Alert) *Notification {
	a.ID, a.Site, a.Node, a.Path, a.Severity, a.Since = "a1", "hq", "hq", "/devices/x", "error", noon
	return &Notification{Event: event, Severity: a.Severity, Time: noon, Alerts: []Alert{a}}
}

func TestTitleNamesEachThingOnce(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ definition, label, message, want string }{
		{"checks", "hw, Fan 1", "hw: fan fault: Fan 1 reports failed", "hq / hw: fan fault: Fan 1 reports failed"},
		{"checks", "hw, 2", "hw: stack member 2 is down", "hq / hw: stack member 2 is down"},
		{"checks", "Hall 2, west, Fan 1", "Hall 2, west: Fan 1 has stopped", "hq / Hall 2, west: Fan 1 has stopped"},
		{"checks", "ups", "ups runs on battery", "hq: ups runs on battery"},
		{"checks", "portal", "the certificate of portal expires", "hq: the certificate of portal expires"},
		{"host-disk-full", "db, /var", "the file system /var is 97 % full", "hq / db: the file system /var is 97 % full"},
		{"link-down", "berlin", "the link to berlin is down", "hq: the link to berlin is down"},
		{"disk-full", "", "the disk of hq is full", "the disk of hq is full"},
		{"backup-failed", "", "the backup of hq failed: open /mnt: no such folder", "the backup of hq failed"},
		{"channel-failing", "mail", "the channel /channels/mail cannot deliver notifications: SMTP 550: no", "hq: the channel /channels/mail cannot deliver notifications"},
		{"channel-failing", "mail", "the channel /channels/mail cannot deliver notifications: " + ReachesSome + "ben: no", "hq: the channel /channels/mail reaches only some recipients"},
		{"device-down", "Rack (a): sw", "Rack (a): sw is down (failed): wrong: very", "hq: Rack (a): sw is down (failed)"},
		{"device-down", "sw", "call Ann: sw is dead", "hq: call Ann: sw is dead"},
		{"events-lost", "", "events were dropped before they reached hq: 5 in total", "events were dropped before they reached hq: 5 in total"},
		// What only looks like a name stays.
		{"own", "Oven 1", "Oven 12 is hotter", "hq / Oven 1: Oven 12 is hotter"},
		{"own", "sw", "sw-2 is its peer", "hq / sw: sw-2 is its peer"},
		{"own", "pdu, 3", "the load is 3 A", "hq / pdu, 3: the load is 3 A"},
		{"own", "", "the backup failed: badly", "hq: the backup failed: badly"},
	} {
		n := worded(t, notificationOf(EventRaised, Alert{Definition: "/sites/a/alerts/" + c.definition, Label: c.label, Message: c.message}), "")
		if want := "[ERROR] " + c.want; n.Title != want {
			t.Errorf("got  %s\nwant %s", n.Title, want)
		}
	}
}

func TestHintIsOnlyInTheBodyOfAnOpenAlert(t *testing.T) {
	t.Parallel()
	const cause, hint = "no answer from 192.0.2.1:161", " (check the community (or version))"
	down := Alert{Definition: "/alerts/device-down", Label: "sw", Message: "sw is down (no-response): " + cause + hint}

	for event, want := range map[string]string{EventRaised: cause + hint, EventReminder: cause + hint, EventResolved: cause, EventWithdrawn: cause} {
		n := worded(t, notificationOf(event, down), "")
		if !strings.HasSuffix(n.Title, "] hq: sw is down (no-response)") {
			t.Errorf("%s has the title %q", event, n.Title)
		}
		for _, text := range []string{n.Text, Brief(n)} {
			if !strings.Contains(text, "Cause: "+want+"\n") || strings.Count(text, cause) != 1 {
				t.Errorf("%s must have the cause %q once:\n%s", event, want, text)
			}
		}
	}
}

func TestValueIsShownWhereItMeansSomething(t *testing.T) {
	t.Parallel()
	check := map[string]string{"check": "any"}
	for _, c := range []struct {
		event string
		alert Alert
		want  string
	}{
		{EventRaised, Alert{Labels: check, Message: "ups runs on battery", Value: "true", Current: "true"}, ""},
		{EventResolved, Alert{Labels: check, Message: "ups runs on battery", Value: "true", Current: "false"}, ""},
		{EventReminder, Alert{Labels: check, Message: "db: the process sshd is not running", Value: "1", Current: "1"}, ""},
		{EventResolved, Alert{Labels: check, Message: "sw: 1 watched part is gone", Current: "ok"}, ""},
		{EventRaised, Alert{Labels: check, Message: "Fan 1 reports failed", Value: "failed", Current: "failed"}, ""},
		{EventRaised, Alert{Labels: check, Message: "Fan 1 reports failed", Value: "failed", Current: "absent"}, "absent now, failed when raised"},
		{EventResolved, Alert{Labels: check, Message: "Fan 1 reports failed", Value: "failed", Current: "ok"}, "ok now, failed when raised"},
		{EventReminder, Alert{Labels: check, Message: "nas has 2 failed disks", Value: "2", Current: "3"}, "3 now, 2 when raised"},
		{EventRaised, Alert{Labels: check, Message: "Fan 1 has stopped", Value: "0", Current: "0", Unit: "rpm"}, "0 rpm now"},
		{EventRaised, Alert{Message: "the door is open", Value: "true", Current: "true"}, "true now"},
	} {
		_, got, _ := strings.Cut(worded(t, notificationOf(c.event, c.alert), "").Text, "Value: ")
		if got, _, _ = strings.Cut(got, "\n"); got != c.want {
			t.Errorf("%s %q has the value %q, want %q", c.event, c.alert.Message, got, c.want)
		}
	}
}

package server

import (
	"fmt"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/server/internal/core/auth"
)

const stoppedWithAuthor = "it was stopped with all that its author has saved"

func TestDismissalStopsWhateverSendsToTheUsersAddress(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n, in := startNode(t), newInbox(t)
	n.ok(n.token, "create /users/eva user", "rules=pattern,right\n/**,administer")
	eva, url := n.ok(n.token, "call /users/eva:create_token", "name=t")["token"], "http://"+in.address
	n.ok(eva, "create /queues/out queue", "push_url="+url)
	n.ok(eva, "create /queues/plain queue")
	n.ok(eva, "create /channels/alive heartbeat", "url="+url, "interval=1s")
	n.ok(eva, "create /channels/chat xmpp", "username=a@example.com", "password=x", "to=eva@example.com", "server=127.0.0.1:1")
	n.ok(eva, "create /history/out remote-write", "url="+url, "every=100ms", "paths=/devices/**")
	senders := []string{"/channels/alive", "/channels/chat", "/history/out", "/queues/out"}

	n.ok(n.token, "set /users/eva:enabled", "false")
	listed := n.ok(n.token, "call /system:list_authored")["definitions"]
	for _, path := range senders {
		if !strings.Contains(listed, path+" ") {
			t.Errorf("%s is not in %s", path, listed)
		}
	}
	if strings.Contains(listed, "/queues/plain") || strings.Count(listed, "goes on") != len(senders) {
		t.Errorf("the departure lists %s", listed)
	}
	n.ok(n.token, "call /queues/out:put", "body=after-the-departure")
	n.untilText(in.String, "after-the-departure")

	n.ok(n.token, "call /system:stop_authored", "user=eva")
	n.ok(n.token, "call /queues/out:put", "body=after-the-dismissal")
	for _, path := range senders {
		n.untilText(func() string { return n.textAt(path + ":detail") }, stoppedWithAuthor)
	}
	n.ok(n.token, "set /history/out:every", "200ms")
	if got := n.textAt("/history/out:author"); !strings.HasPrefix(got, "eva") || strings.Contains(in.String(), "after-the-dismissal") {
		t.Errorf("the author is %s, and the address has got %.300q", got, in.String())
	}

	if handed := n.ok(n.token, "call /system:hand_over_authored", "user=eva"); handed["definitions"] != fmt.Sprint(len(senders)) {
		t.Fatalf("the handover answers %v", handed)
	}
	n.untilText(in.String, "after-the-dismissal")
	n.until("/channels/alive:state", "ok")
	n.until("/history/out:state", "ok")
}

func TestDismissalStopsATenantsChannel(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inBothPlacements(t, func(t *testing.T, c *cloud) {
		in := newInbox(t)
		acme := c.addTenant("acme", "allow="+in.address)
		hook := acme.home + "/channels/hook"
		c.ok(acme.token, "create "+hook+" webhook", "url=http://"+in.address)
		user, _, _ := strings.Cut(c.textAt(hook+":author"), "@")

		c.ok(c.token, "set /users/"+user+":enabled", "false")
		if listed := c.ok(c.token, "call /system:list_authored")["definitions"]; !strings.Contains(listed, hook) {
			t.Errorf("the departure of %q lists %s", user, listed)
		}
		c.ok(c.token, "call "+hook+":test")

		c.ok(c.token, "call /system:stop_authored", "user="+user)
		c.untilText(func() string { return c.textAt(hook + ":detail") }, stoppedWithAuthor)
		c.refuses(stoppedWithAuthor, c.token, "call "+hook+":test")
	})
}

func TestDepartureListsTheDisplaysThatGoBlank(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	n.ok(n.token, "create /users/dora user", "rules=pattern,right\n/**,administer")
	n.must(displayRequest(lobby, "/"))
	n.issue(auth.Principal("dora", n.cfg.Name), lobby)
	n.until(lobby+":issuer", "dora")
	listed := func() string { return n.ok(n.token, "call /system:list_authored")["definitions"] }

	n.ok(n.token, "set /users/dora:enabled", "false")
	n.untilText(listed, "dora "+lobby+" display left  stopped")
	n.issue(n.admin(), lobby)
	n.eventually(listed, func() bool { return !strings.Contains(listed(), "dora") })
}

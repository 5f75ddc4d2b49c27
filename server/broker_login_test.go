package server

import (
	"fmt"
	"net"
	"net/http"
	"os/exec"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
)

func TestDeviceLoginIsGoodOnlyAtItsBroker(t *testing.T) {
	needs.Program(t, "mosquitto_pub")
	t.Parallel()
	const password = "plug-pw"
	n := startNamed(t, "site")
	listen := func(path string) string {
		address := porttest.Reserve(t)
		n.ok(n.token, "create "+path+" mqtt-broker", "listen="+address)
		n.until(path+":state", "ok")
		_, port, _ := net.SplitHostPort(address)
		return port
	}
	publishes := func(want bool, port, user, password, topic string) {
		t.Helper()
		out, err := exec.CommandContext(t.Context(), "mosquitto_pub", "-h", "127.0.0.1", "-p", port, "-V", "5", "-q", "1", "-u", user, "-P", password, "-t", topic, "-m", "7").CombinedOutput()
		if (err == nil && len(out) == 0) != want {
			t.Errorf("%s:%s to %s: %v %s", user, password, topic, err, out)
		}
	}
	own, other := listen("/devices/broker"), listen("/devices/other")
	n.ok(n.token, "create /devices/pump simulator")

	const create = "call /users/admin:create_login"
	terms := []string{"broker=/devices/broker", "name=DVES_USER", "password=" + password}
	login := n.ok(n.token, create, terms...)
	n.refuses("already has the login", n.token, create, terms...)
	n.refuses("not an mqtt-broker", n.token, create, "broker=/devices/pump", "name=a", "password=b")
	if login["token"] != "" || strings.Contains(fmt.Sprint(n.ok(n.token, "call /system:audit")), password) {
		t.Error("a secret is shown")
	}
	if files := (&linkedNode{Node: n.Node, t: t, dir: n.dir}).holds(password); len(files) > 0 {
		t.Errorf("the password is in %v", files)
	}

	publishes(true, own, "DVES_USER", password, "hall/plug")
	n.until("/devices/broker/topics/hall/plug:value", "7")
	publishes(false, own, "DVES_USER", password, "banyan/set/devices/pump/setpoint")
	publishes(false, own, "DVES_USER", "wrong", "hall/plug")
	publishes(false, own, "admin", password, "hall/plug")
	publishes(false, other, "DVES_USER", password, "hall/plug")
	if status, _ := n.post("/v1/events", password, `{"message":"x"}`); status != http.StatusUnauthorized {
		t.Errorf("the API answers the password with %d", status)
	}

	n.ok(n.token, "remove /devices/broker")
	n.undoes(n.token, n.changesAt(n.token, "removed=true").Changes[0].ID, false)
	n.until("/devices/broker:state", "ok")
	publishes(true, own, "DVES_USER", password, "hall/plug")

	n.ok(n.token, "remove "+login["path"])
	publishes(false, own, "DVES_USER", password, "hall/plug")
}

package topologies

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"banyan/internal/sys/atomicfile"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
	"banyan/model"
	"banyan/proto/apiv1"

	"google.golang.org/protobuf/types/known/structpb"
)

const bacnetTiers = `network: bacnet
nodes: {hq: {}, region: {}, site: {}}
links:
  - {provider: region, consumer: hq, dials: provider, export: {paths: ["/**"], right: configure}, mount: /north}
  - {provider: site, consumer: region, dials: provider, export: {paths: ["/**"], right: configure}, mount: /site}
users:
  hq:
    operator:
      - {pattern: "/north/site/devices/ahu/analog-output-1", right: operate}
      - {pattern: "/north/site/devices/ahu/access-door-1", right: operate}
    supervisor: [{pattern: "/north/site/**", right: operate}]
    viewer:
      - {pattern: "/north/site/devices/ahu/analog-input-1", right: none}
      - {pattern: "/north/site/**", right: view}
`

const (
	ahuAtHQ    = "/north/site/devices/ahu"
	sensorAtHQ = ahuAtHQ + "/analog-input-1"
	damperAtHQ = ahuAtHQ + "/analog-output-1"
	doorAtHQ   = ahuAtHQ + "/access-door-1"
)

var ahuAtSite = model.MustPath("/devices/ahu")

// bacnetTrial is three tiers above the device in testdata/bacnet.
type bacnetTrial struct {
	*clusterTrial
	port       string
	commands   io.Writer
	answers    *bufio.Scanner
	killDevice func()

	admin, siteAdmin, operator, viewer *Client
}

// TestHeavyBACnetFromTwoTiersUp runs the driver against an independent implementation of the protocol.
func TestHeavyBACnetFromTwoTiersUp(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	_, port, _ := strings.Cut(porttest.ReserveUDP(t), ":")
	b := &bacnetTrial{clusterTrial: upClusters(t, bacnetTiers), port: port}
	b.admin, b.siteAdmin = b.user("hq", "admin"), b.user("site", "admin")
	b.operator, b.viewer = b.user("hq", "operator"), b.user("hq", "viewer")
	b.startDevice()

	b.discovers()
	b.followsChanges()
	b.writes()
	b.guardsDoors()
	b.acknowledges()
	b.endsOverrides()
	b.shows("hq", ahuAtHQ+":malformed_packets", "0 good")
}

func (b *bacnetTrial) discovers() {
	hints := toWire(model.TableValue(&model.Table{
		Columns: []model.Column{{Name: "name", Type: model.TypeString}, {Name: "value", Type: model.TypeString}},
		Rows:    [][]model.Value{{model.String("address"), model.String(":" + b.port)}, {model.String("poll_interval"), model.String("1h")}},
	}))
	b.shows("hq", "/north/site/devices:discovery_state", "idle good")
	found, err := callAPI(b.Context(), b.admin, b.admin.Tree.Call, &apiv1.CallRequest{
		Path: "/north/site/devices", Function: "discover", Arguments: map[string]*structpb.Value{"hints": hints},
		Texts: map[string]string{"subnet": "127.0.0.1", "kinds": "bacnet", "create": "true"},
	})
	if !strings.Contains(found.String(), "address=127.0.0.1:"+b.port+" instance=1234") {
		b.Fatalf("discovered %v, %v", found, err)
	}

	b.shows("hq", sensorAtHQ+":value", "18.5 good")
	b.shows("hq", ahuAtHQ+"/multi-state-value-1:text", "Auto good")
	b.shows("hq", ahuAtHQ+"/analog-input-2:value", "bad device-error")
	if unit := b.get("hq", sensorAtHQ+":value").GetUnit(); unit != "°C" {
		b.Errorf("the unit is %q", unit)
	}
}

// followsChanges polls only once an hour, so that only a notification can bring a new value.
func (b *bacnetTrial) followsChanges() {
	b.shows("hq", sensorAtHQ+":updates", "cov good")
	b.device("measure 19.25", "ok")
	b.shows("hq", sensorAtHQ+":value", "19.25 good")

	b.must(b.siteAdmin.set(b.Context(), ahuAtSite, "poll_interval", model.Duration(time.Second)))
	b.killDevice()
	b.shows("hq", sensorAtHQ+":value", "bad no-response")
	b.startDevice()
	b.shows("hq", sensorAtHQ+":value", "18.5 good")
	b.device("subscribers", "1")
	b.shows("hq", sensorAtHQ+":updates", "cov good")
}

func (b *bacnetTrial) writes() {
	damper := model.MustPath(damperAtHQ)
	b.must(b.operator.set(b.Context(), damper, "value", model.Float64(55)))
	b.device("damper", "8=55")
	b.shows("hq", damperAtHQ+":value", "55 good")

	b.must(b.command(b.operator, damperAtHQ, "write", "value=100", "priority=5"))
	b.refuses(b.operator.set(b.Context(), damper, "value", model.Float64(1)), model.KindConflict, "priority 5")
	results, err := b.operator.call(b.Context(), damper, "write", map[string]string{"value": "60"})
	if !strings.Contains(results["note"], "hidden") {
		b.Errorf("a hidden write returns %v, %v", results, err)
	}
	b.refuses(b.command(b.viewer, damperAtHQ, "release"), model.KindDenied, "operate")
	b.device("damper", "5=100 8=60")

	b.must(b.command(b.operator, damperAtHQ, "release", "priority=5"))
	b.shows("hq", damperAtHQ+":value", "60 good")
	b.must(b.command(b.operator, damperAtHQ, "release"))
	b.device("damper", "")
	b.shows("hq", damperAtHQ+":value", "20 good")
}

func (b *bacnetTrial) guardsDoors() {
	ahu := model.MustPath(ahuAtHQ)
	for _, permit := range []string{"allow_doors", "allow_life_safety"} {
		b.refuses(b.admin.set(b.Context(), ahu, permit, model.Bool(true)), model.KindDenied, "")
	}
	b.refuses(b.command(b.admin, doorAtHQ, "write", "value=1"), model.KindDenied, "allow_doors")
	b.refuses(b.command(b.admin, damperAtHQ, "write", "value=1", "priority=1"), model.KindDenied, "allow_life_safety")
	b.refuses(b.admin.set(b.Context(), ahu, "write_priority", model.Int64(2)), model.KindInvalid, "")
	b.device("door", "")
	b.device("damper", "")

	b.must(b.siteAdmin.set(b.Context(), ahuAtSite, "allow_doors", model.Bool(true)))
	b.until("the door is unlocked", func() error { return b.command(b.operator, doorAtHQ, "write", "value=1") })
	b.device("door", "8=1")
	b.refuses(b.admin.set(b.Context(), ahu, "instance", model.Int64(99)), model.KindDenied, "allow_doors")
}

func (b *bacnetTrial) acknowledges() {
	b.device("alarm", "ok")
	id := b.alert("/north/site/alerts/device-alarm").ID
	supervisor := b.user("hq", "supervisor")
	for user, sees := range map[*Client]bool{supervisor: true, b.viewer: false} {
		list, err := user.Alerts.ListAlerts(b.Context(), &apiv1.ListAlertsRequest{})
		if err != nil || strings.Contains(list.String(), "Außenluft: high-limit") != sees {
			b.Errorf("a user who sees the sensor (%t) gets %v, %v", sees, list, err)
		}
	}

	_, err := supervisor.Alerts.ActOnAlert(b.Context(), &apiv1.ActOnAlertRequest{Id: id, Action: "acknowledge"})
	b.must(err)
	b.device("acknowledged", "supervisor@hq")
}

func (b *bacnetTrial) endsOverrides() {
	cut := func(address string) {
		b.must(atomicfile.Replace(filepath.Join(b.dir("site", 0), "cut"), []byte(address), 0o600))
	}
	override := func(length string) {
		b.until("an override", func() error { return b.command(b.operator, damperAtHQ, "write", "value=70", "for="+length) })
	}

	override("1h")
	b.refuses(b.admin.remove(b.Context(), model.MustPath(ahuAtHQ)), model.KindConflict, "timed overrides")

	override("10s")
	cut(b.state.Nodes["region"].Links)
	b.device("damper", "8=70")
	b.device("damper", "")
	b.shows("hq", damperAtHQ+":value", "uncertain stale")
	cut("")
	b.shows("hq", damperAtHQ+":value", "20 good")

	override("10s")
	b.kill("site", 0)
	b.device("damper", "8=70")
	b.revive("site")
	b.device("damper", "")
	b.shows("hq", ahuAtHQ+":timed_overrides", "0 good")
}

func (b *bacnetTrial) startDevice() { b.startScript("device.js") }

func (b *bacnetTrial) startScript(name string) {
	device := exec.CommandContext(b.Context(), needs.Program(b.T, "node"), "testdata/bacnet/"+name, b.port)
	device.Stderr = os.Stderr
	b.commands, _ = device.StdinPipe()
	out, _ := device.StdoutPipe()
	b.must(device.Start())
	b.killDevice = func() { _, _ = device.Process.Kill(), device.Wait() }
	b.Cleanup(b.killDevice)

	if b.answers = bufio.NewScanner(out); !b.answers.Scan() {
		b.Fatal("the device did not start: run npm ci in topologies/testdata/bacnet")
	}
}

// device repeats a command to the device until it gets the answer.
func (b *bacnetTrial) device(command, want string) {
	b.Helper()
	b.until(command+" at the device", func() error {
		if _, err := fmt.Fprintln(b.commands, command); err != nil || !b.answers.Scan() {
			b.Fatalf("the device has ended: %v", err)
		}
		if got := b.answers.Text(); got != want {
			return fmt.Errorf("it answers %q, want %q", got, want)
		}
		return nil
	})
}

func (b *bacnetTrial) user(node, name string) *Client {
	client, err := b.n.Client(b.Context(), node, name)
	b.must(err)
	b.Cleanup(client.Close)
	return client
}

func (b *bacnetTrial) refuses(err error, kind model.ErrorKind, text string) {
	b.Helper()
	if model.KindOf(err) != kind || !strings.Contains(err.Error(), text) {
		b.Errorf("got %v, want %s with %q", err, kind, text)
	}
}

// command calls a function with arguments like NAME=VALUE.
func (c *clusterTrial) command(as *Client, path, function string, arguments ...string) error {
	texts := map[string]string{}
	for _, argument := range arguments {
		name, value, _ := strings.Cut(argument, "=")
		texts[name] = value
	}
	_, err := as.call(c.Context(), model.MustPath(path), function, texts)
	return err
}

// shows waits until a variable's value, quality and reason end with these words.
func (c *clusterTrial) shows(node, address, want string) {
	c.Helper()
	c.at(node, address+" is "+want, func(client *Client) error {
		r, err := callAPI(c.Context(), client, client.Tree.Get, &apiv1.GetRequest{Address: address})
		got := strings.TrimRight(fmt.Sprintf(" %s %s %s", valueOf(r), r.GetQuality(), r.GetReason()), " ")
		if err == nil && !strings.HasSuffix(got, " "+want) {
			return fmt.Errorf("it is%s", got)
		}
		return err
	})
}

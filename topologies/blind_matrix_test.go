package topologies

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"banyan/devices/devicetest"
	"banyan/internal/rest"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/proto/apiv1"
	"banyan/server"
)

// death is a way in which a value can die.
type death string

const (
	survives    death = "control" // it does not, and nobody may be told
	badMarker   death = "marker"
	vanishes    death = "vanished"
	changesType death = "type"
	fallsSilent death = "silence"
)

// reports are what equipment says while its value is good, and after each death but silence.
type reports struct {
	good, marker, vanished, retyped string
	// lacks says why the empty ones cannot occur.
	lacks string
}

var (
	jsonField = reports{`{"level": 21, "other": 1}`, `{"level": null, "other": 1}`, `{"other": 1}`, `{"level": "high", "other": 1}`, ""}
	jsonRow   = reportsOf(`{"data": [{"name": "b", "level": 1}%s]}`, `, {"name": "a", "level": 21}`, `, {"name": "a", "level": null}`, "", `, {"name": "a", "level": "high"}`)
	plainText = reports{good: "21", marker: "nan", retyped: "high", lacks: "the payload is the value"}
	measured  = reports{good: "-", lacks: "the node measures the value itself"}

	exposition = reportsOf("other 1\n%s", "level 21\n", "level NaN\n", "", "# TYPE level summary\nlevel_sum 21\nlevel_count 1\n")
	snmpScalar = reportsOf(snmpRecording+"%s", snmpLevel+"2|21", snmpLevel+"2|-127", "", snmpLevel+"4|high")
	snmpRow    = reportsOf(snmpRecording+"%s", snmpColumn+"2|21", snmpColumn+"2|-127", "", snmpColumn+"4|high")
	sqlColumn  = reportsOf("SELECT 1 AS other%s", ", 21 AS level", ", NULL::int AS level", "", ", 'high' AS level")
	sqlRow     = reportsOf("SELECT * FROM (VALUES ('b', '1')%s) AS tanks (name, level)", ", ('a', '21')", ", ('a', NULL)", "", ", ('a', 'high')")
	opcuaNode  = reports{"21 Good", "21 BadSensorFailure", "- Deleted", "high Text", ""}
)

func reportsOf(format, good, marker, vanished, retyped string) reports {
	in := func(part string) string { return fmt.Sprintf(format, part) }
	return reports{in(good), in(marker), in(vanished), in(retyped), ""}
}

// feed is one way in which a value gets into the tree. In its texts, $NAME is the name of the cell.
type feed struct {
	name string // its kind, and after a dot what sets it apart
	// watch is the value, below the context. A last segment * stands for the only child.
	watch    string
	reports  reports
	equip    equipper
	settings string // separated by spaces
	profile  string
}

const (
	jsonPoints = "points: {level: {path: $.level}, other: {path: $.other}}"
	sqlQuery   = "options: {queries: {q: 'TABLE \"$NAME\"'}}\n"
	mqttPoints = "points: {level: {topic: $NAME, path: $.level}, other: {topic: $NAME, path: $.other}}"
)

var feeds = []feed{
	{"amqp", "/*:level", jsonField, overAMQP, "", ""},
	{"amqp.expiring", ":level", jsonField, overAMQP, "stale_after=30s", jsonPoints},
	{"bacnet", "/analog-input-1:value", reports{"good", "no-sensor", "removed", "text", ""}, overBACnet, "", ""},
	{"coap", "/level:level", jsonField, overCoAP, "resources=/level", ""},
	{"coap.profile", ":level", jsonField, overCoAP, "", "points: {level: {resource: /level, path: $.level}, other: {resource: /level, path: $.other}}"},
	{"exec", ":level", reportsOf("other=1\n%s", "level=21\n", "level=\n", "", "level=high\n"), byProgram, "points=level:float64\nother:float64", ""},
	{"host", "/interfaces/tank0:mtu", reports{good: "add", vanished: "delete", lacks: "the kernel has no markers, and fixed types"}, ofKernel, "disks=false systemd=false", ""},
	{"http", ":level", jsonField, overHTTP, "", jsonPoints},
	{"http.row", "/tanks/a:level", jsonRow, overHTTP, "", "tables: {tanks: {path: $.data, index: $.name, columns: {level: {path: $.level}}}}"},
	{"metrics-receiver", "/level/*:level", reports{good: "21", marker: "NaN", vanished: "none", lacks: "a sample is a number"}, byRemoteWrite, "", ""},
	{"metrics-receiver.expiring", "/tank_level/*:tank_level", reports{"tank other=1,level=21", "", "tank other=1", `tank other=1,level="high"`, "line protocol has no NaN"}, byLineProtocol, "stale_after=30s", ""},
	{"modbus", ":level", reports{"1 21", "1 0x8000", "1", "", "registers have no type"}, overModbus, "unit=7", "points: {other: {register: 0}, level: {register: 1, format: int16, no_value: 0x8000}}"},
	{"model", ":level", jsonField, computedFrom(feed{name: "http", watch: ":level", equip: overHTTP, profile: jsonPoints}), "", ""},
	{"model.pushed", ":level", jsonField, computedFrom(feed{name: "mqtt", watch: ":level", equip: overMosquitto, profile: mqttPoints}), "", ""},
	{"mqtt", "/topics/$NAME:level", jsonField, overMosquitto, "topics=$NAME", ""},
	{"mqtt.profile", ":level", jsonField, overMosquitto, "", mqttPoints},
	{"mqtt.text", "/topics/$NAME:number", plainText, overMosquitto, "topics=$NAME discover=false", ""},
	{"mqtt-broker", "/topics/$NAME:level", jsonField, toOwnBroker, "", ""},
	{"mqtt-broker.expiring", "/topics/$NAME:level", jsonField, toOwnBroker, "expire=30s", ""},
	{"nagios", "/perfdata/level:value", reportsOf("OK | other=1 %s", "level=21", "level=U", "", "level=high"), byProgram, "", ""},
	{"opcua", "/*:$NODE", opcuaNode, overOPCUA, "nodes=ns=2;s=Many", ""},
	{"opcua.profile", ":level", opcuaNode, overOPCUA, "", `points: {level: {node: "nsu=urn:plant;s=$NODE"}, other: {node: "nsu=urn:plant;s=Setpoint"}}`},
	{"ping", ":ttl", measured, overICMP, "probes=1", ""},
	{"prometheus", "/level/*:value", exposition, overHTTP, "", ""},
	{"prometheus.profile", ":level", reportsOf("other 1\n%s", "level 21\n", "level NaN\n", "", "level high\n"), overHTTP, "", "points: {level: {metric: level}, other: {metric: other}}"},
	{"push", "/values:level", jsonField, byPush, "", ""},
	{"push.expiring", ":level", jsonField, byPush, "stale_after=30s", jsonPoints},
	{"snmp", ":level", snmpScalar, overSNMP, "", "points: {level: {oid: 1.3.6.1.4.1.99999.1.0, type: int64, no_value: [-127]}}"},
	{"snmp.row", "/tanks/1:level", snmpRow, overSNMP, "", "tables: {tanks: {columns: {level: {oid: 1.3.6.1.4.1.99999.2.1.2, type: int64, no_value: [-127]}}}}"},
	{"sql", ":level", sqlColumn, overPostgres, "", sqlQuery + "points: {level: {query: q}, other: {query: q}}"},
	{"sql.row", "/tanks/a:level", sqlRow, overPostgres, "", sqlQuery + "tables: {tanks: {query: q, index: name, columns: {level: {type: float64}}}}"},
	{"tcp", ":response_time", measured, overTCP, "read_banner=true", ""},
	{"zabbix", ":level", jsonField, overZabbix, "", `points: {level: {key: "vfs.file.contents[$FILE]", json: $.level}}`},
	{"zabbix.row", "/tanks/a:level", jsonRow, overZabbix, "", `tables: {tanks: {discovery: "vfs.file.contents[$FILE]", index: "{#NAME}", macros: {"{#NAME}": $.name},
  columns: {level: {key: "vfs.file.contents[$FILE]", json: "$.data[?(@.name == '{#NAME}')].level"}}}}`},
}

// feedsNoLimit says why the other drivers have no cells.
var feedsNoLimit = map[string]string{
	"dns":       "like tcp, it only measures its own request",
	"flows":     "it makes events, and only counts them",
	"kafka":     "it makes events, and only counts them",
	"logfile":   "it makes events, and only counts them",
	"nats":      "it makes events, and only counts them",
	"snmptrap":  "it makes events, and only counts them",
	"syslog":    "it makes events, and only counts them",
	"plant":     "its values are simulated",
	"simulator": "its values are simulated",
}

func (f *feed) kind() string {
	kind, _, _ := strings.Cut(f.name, ".")
	return kind
}

// after returns the report after a death, or "" if that cannot occur.
func (r reports) after(d death) string {
	return map[death]string{survives: r.good, fallsSilent: r.good, badMarker: r.marker, vanishes: r.vanished, changesType: r.retyped}[d]
}

func TestEveryDriverIsInTheBlindMatrix(t *testing.T) {
	t.Parallel()
	all, err := server.CheckingDrivers()
	noError(t, err)
	for _, driver := range all {
		hasCells := slices.ContainsFunc(feeds, func(f feed) bool { return f.kind() == driver.Schema().Kind })
		if hasReason := feedsNoLimit[driver.Schema().Kind] != ""; hasCells == hasReason {
			t.Errorf("the driver %s needs either a row in feeds or a reason in feedsNoLimit", driver.Schema().Kind)
		}
	}
	for _, f := range feeds {
		r := f.reports
		if slices.Contains([]string{r.marker, r.vanished, r.retyped}, "") != (r.lacks != "") {
			t.Errorf("%s needs either a report for each death, or a reason", f.name)
		}
	}
}

// cell is one feed with one death. It has its own device, limit, route and mail channel.
type cell struct {
	*matrix
	feed
	death      death
	name, path string
	index      int

	equipment
	report string
	silent atomic.Bool
}

// equipment is what stands behind a cell's device.
type equipment struct {
	settings []string
	say      func(report string) // nil if there is nothing to say
	pushes   bool                // say is repeated until the cell is silent
	// fallSilent is called for a silence, unless cell.silent is enough.
	fallSilent func()
}

// equipper starts a cell's equipment.
type equipper func(*cell) equipment

func (c *cell) expand(text string) string {
	return strings.NewReplacer("$NAME", c.name, "$FILE", c.file(), "$NODE", c.node()).Replace(text)
}

func (c *cell) file() string { return filepath.Join(c.files, c.name) }

// plug starts the equipment of a feed, and adds its profile to the node. The result creates its device.
func (c *cell) plug(f *feed, path string) (create func()) {
	c.equipment = f.equip(c)
	settings := c.equipment.settings
	if f.settings != "" {
		settings = append(settings, strings.Split(c.expand(f.settings), " ")...)
	}
	if f.profile != "" {
		source := "kind: " + f.kind() + "\n" + c.expand(f.profile)
		c.write(filepath.Join(c.dir("berlin"), "profiles", c.name+".yaml"), source)
		settings = append(settings, "profile="+c.name)
	}
	return func() { c.create("berlin", path, f.kind(), settings...) }
}

func (c *cell) tell(report string) {
	c.report = report
	if c.say != nil {
		c.say(report)
	}
}

// goodValue returns the address of the watched value, once that is good.
func (c *cell) goodValue() (string, error) {
	address, tree := c.path+c.expand(c.watch), c.at("berlin").Tree
	if folder, name, found := strings.Cut(address, "/*"); found {
		list, err := tree.List(c.Context(), &apiv1.ListRequest{Path: folder})
		if len(list.GetEntries()) != 1 {
			return "", fmt.Errorf("%s has %v (%s)", folder, list, fmt.Sprint(err))
		}
		address = list.GetEntries()[0].GetPath() + name
	}
	r, err := tree.Get(c.Context(), &apiv1.GetRequest{Address: address})
	if r.GetQuality() != "good" {
		problem, _ := tree.Get(c.Context(), &apiv1.GetRequest{Address: c.path + ":last_error"})
		return "", fmt.Errorf("%s is %s/%s: %v (%s)", address, r.GetQuality(), r.GetReason(), problem.GetValue(), fmt.Sprint(err))
	}
	return address, nil
}

func (c *cell) defineLimit(address string) {
	c.create("berlin", "/alerts/"+c.name, "alert", "watch="+address, "critical_at=1000000")
	c.create("berlin", "/channels/"+c.name, "email", "server="+c.mail.address, "tls=none", "from=node@example.com", "to=ops@example.com",
		"title="+c.name+" {{.Event}} {{.Alert.Message}}")
	c.create("berlin", "/routes/"+c.name, "route", "definitions=/alerts/"+c.name, "channel=/channels/"+c.name, "gather=0s")
}

func (c *cell) die() {
	switch c.death {
	case survives:
	case fallsSilent:
		c.silent.Store(true)
		if c.fallSilent != nil {
			c.fallSilent()
		}
	default:
		c.tell(c.reports.after(c.death))
	}
}

// wasForeseen reports whether coverage has said that the death would go unnoticed. That holds only for
// a pushed value that stops coming, and only while it has no expiry.
func (c *cell) wasForeseen(report *rest.Coverage) bool {
	stops := c.death == fallsSilent || c.death == vanishes
	return stops && c.pushes && slices.ContainsFunc(report.Holes, func(h rest.CoverageHole) bool {
		ofSite := len(h.Devices) == 0 && c.feed.name == "metrics-receiver" // receivers are no devices
		return h.Cause == "silence-unnoticed" && (ofSite || slices.ContainsFunc(h.Devices, func(device string) bool {
			return path.Base(device) == c.name
		}))
	})
}

// mails returns the subjects of the mails that the cell's route has sent.
func (c *cell) mails() (subjects []string) {
	c.mail.mu.Lock()
	defer c.mail.mu.Unlock()
	for _, m := range c.mail.mails {
		if subject, found := strings.CutPrefix(m.Headers.Subject, c.name+" "); found {
			subjects = append(subjects, subject)
		}
	}
	return subjects
}

// matrix is a node in real time, with the cells and the servers that they share.
type matrix struct {
	*alertNetwork
	mail   *mailbox
	files  string
	cells  []*cell
	shared map[string]any // servers, by their names
	inputs []func()       // create the devices that models read
	pushed time.Time
}

// repeat lets the equipment that pushes report again, every 5 s.
func (m *matrix) repeat() {
	if time.Since(m.pushed) < 5*time.Second {
		return
	}
	for _, c := range m.cells {
		if c.pushes && !c.silent.Load() {
			c.tell(c.report)
		}
	}
	m.pushed = time.Now()
}

// await keeps the equipment reporting until a condition holds, or a time is over.
func (m *matrix) await(limit time.Duration, holds func() bool) {
	for until := time.Now().Add(limit); !holds() && time.Now().Before(until); time.Sleep(time.Second) {
		m.repeat()
	}
}

// addCells makes the cells whose names contain the environment's CELLS, and their devices.
func (m *matrix) addCells() {
	var creates []func()
	for _, f := range feeds {
		for _, d := range []death{survives, badMarker, vanishes, changesType, fallsSilent} {
			c := &cell{matrix: m, feed: f, death: d, name: strings.ReplaceAll(f.name, ".", "-") + "-" + string(d), index: len(m.cells)}
			folder := map[string]string{"model": "/models/", "metrics-receiver": "/metrics/"}[f.kind()]
			c.path = cmp.Or(folder, "/devices/") + c.name
			ownMachine := f.kind() == "host" && d != vanishes // it cannot be silent, and its cells would share an interface
			if f.reports.after(d) == "" || ownMachine || !strings.Contains(c.name, os.Getenv("CELLS")) {
				continue
			}

			creates = append(creates, c.plug(&f, c.path))
			m.cells = append(m.cells, c)
			c.report = f.reports.good
			if !c.pushes {
				c.tell(c.report)
			}
		}
	}

	m.restart("berlin") // which loads the profiles
	for _, create := range append(m.inputs, creates...) {
		create()
	}
}

// TestHeavyBlindMatrix crosses each feed with each death. In every cell, a route that selects only the
// limit sends a mail, unless coverage has said that nobody would be told. It takes 8 minutes, because
// drivers with open sockets cannot run in virtual time.
func TestHeavyBlindMatrix(t *testing.T) {
	needs.Time(t)
	needs.Root(t)
	t.Parallel()
	if !devicetest.InNamespaceFor(t, 20*time.Minute) {
		return
	}
	w := &faultWatch{alertNetwork: &alertNetwork{t, simulate(t, "network: matrix\nnodes: {berlin: {}}"), map[string]*Client{}}}
	defer w.close()
	m := &matrix{alertNetwork: w.alertNetwork, mail: startMailbox(t), files: t.TempDir(), shared: map[string]any{}}
	m.addCells()

	addresses := map[*cell]string{}
	waittest.Eventually(t, func() error {
		m.repeat()
		var problems []error
		for _, c := range m.cells {
			if addresses[c] == "" {
				address, err := c.goodValue()
				addresses[c] = address
				problems = append(problems, err)
			}
		}
		return errors.Join(problems...)
	})
	for _, c := range m.cells {
		c.defineLimit(addresses[c])
		m.repeat()
	}
	m.await(15*time.Second, func() bool { return false }) // the monitor looks every 10 s

	coverage := m.coverage("berlin", "/")
	for _, c := range m.cells {
		c.die()
		m.repeat()
	}
	isMissing := func(c *cell) bool { return c.death != survives && len(c.mails()) == 0 && !c.wasForeseen(coverage) }
	m.await(8*time.Minute, func() bool { return !slices.ContainsFunc(m.cells, isMissing) })

	for _, c := range m.cells {
		mails := c.mails()
		switch {
		case isMissing(c):
			_, err := c.goodValue()
			t.Errorf("%s: nobody is told, and coverage did not say so: %v", c.name, err)
		case c.death == survives && len(mails) > 0, len(mails) > 1:
			t.Errorf("%s: too many mails: %q", c.name, mails)
		case len(mails) == 1 && !strings.Contains(mails[0], "cannot raise an alert"):
			t.Errorf("%s: the mail is about something else: %s", c.name, mails[0])
		case len(mails) == 1:
			t.Logf("%s: %s", c.name, mails[0])
		case c.death != survives:
			t.Logf("%s: coverage has the hole silence-unnoticed", c.name)
		}
	}
}

package topologies

import (
	"encoding/json"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
)

func TestHeavySenderInfluxClient(t *testing.T) {
	needs.Time(t)
	s := upSenders(t)
	// More than the client's default batch of 1,000 lines, which it compresses.
	const many = `for (let i = 0; i < 2500; i++) writer.writePoint(new Point('belt').tag('part', 'p' + i).intField('items', 2)); writer.close()`
	for _, want := range []struct{ readings, items string }{{"1", "5000"}, {"2", "10000"}} {
		client := exec.CommandContext(t.Context(), needs.Program(t, "node"), "-e", s.recipe("InfluxDB client", "writer.close()", many))
		client.Dir = "testdata/senders"
		if output, err := client.CombinedOutput(); err != nil || len(output) > 0 {
			t.Fatalf("%v: %s", err, output)
		}
		s.valueAtHQ(`count_over_time(oven_celsius{line="a"}[1h])`, want.readings)
		s.valueAtHQ(`sum(sum_over_time(belt_items[1h]))`, want.items)
	}
}

// Debian's command influx and Python's client of InfluxDB 1, which Home Assistant uses, begin with a ping.
func TestHeavySenderInfluxVersionOneClients(t *testing.T) {
	needs.Time(t)
	s := upSenders(t)
	host, port, _ := net.SplitHostPort(s.address)
	run := func(want, program string, arguments ...string) {
		t.Helper()
		client := exec.CommandContext(t.Context(), program, arguments...)
		client.Env = append(os.Environ(), "SSL_CERT_FILE="+s.ca, "HOME="+t.TempDir())
		if output, err := client.CombinedOutput(); err != nil || !strings.Contains(string(output), want) {
			t.Fatalf("%s: %v: %s", program, err, output)
		}
	}

	const script = `
import sys, influxdb
client = influxdb.InfluxDBClient(sys.argv[1], sys.argv[2], "any", sys.argv[3], "home", ssl=True, verify_ssl=sys.argv[4])
print(client.ping(), [d["name"] for d in client.get_list_database()])
client.create_database("home")
client.write_points([])
client.write_points([{"measurement": "W", "tags": {"domain": "sensor", "entity_id": "oven"}, "fields": {"value": 9.5, "icon_str": "x"}}])`
	run("1.8.10 ['default', 'home']", "/usr/bin/python3", "-c", script, host, port, s.token, s.ca)
	s.valueAtHQ(`W_value{entity_id="oven"}`, "9.5")

	influx := []string{"-ssl", "-host", host, "-port", port, "-username", "any", "-password", s.token, "-database", "home", "-execute"}
	run("default", needs.Program(t, "influx"), append(influx, "SHOW DATABASES")...)
	run("", "influx", append(influx, "INSERT door open=1")...)
	s.valueAtHQ(`door_open`, "1")
}

// Node-RED writes in each of its three versions of InfluxDB, and logs the errors to a file.
func TestHeavySenderNodeRED(t *testing.T) {
	needs.Time(t)
	s := upSenders(t)
	host, port, _ := net.SplitHostPort(s.address)
	dir := t.TempDir()
	problems := filepath.Join(dir, "problems")
	type node = map[string]any
	flow := []node{
		{"id": "tab", "type": "tab"},
		{"id": "once", "z": "tab", "type": "inject", "once": true, "props": []node{{"p": "payload"}}, "payloadType": "json",
			"payload": `[{"celsius":21.5},{"room":"hall"}]`, "wires": [][]string{{"out-v2", "out-flux", "out-v1"}}},
		{"id": "catch", "z": "tab", "type": "catch", "wires": [][]string{{"text"}}},
		{"id": "text", "z": "tab", "type": "template", "field": "payload", "template": "{{{error.source.id}}}: {{{error.message}}}", "wires": [][]string{{"log"}}},
		{"id": "log", "z": "tab", "type": "file", "filename": problems, "filenameType": "str", "overwriteFile": "false", "appendNewline": true},
	}
	credentials := node{}
	for name, version := range map[string]string{"v2": "2.0", "flux": "1.8-flux", "v1": "1.x"} {
		credentials[name] = node{"username": "any", "password": s.token, "token": s.token}
		flow = append(flow,
			node{"id": name, "type": "influxdb", "influxdbVersion": version, "url": "https://" + s.address, "rejectUnauthorized": true,
				"hostname": host, "port": port, "usetls": true, "database": "home"},
			node{"id": "out-" + name, "z": "tab", "type": "influxdb out", "influxdb": name, "measurement": name, "org": "any", "bucket": "home",
				"database": "home", "retentionPolicyV18Flux": "", "precisionV18FluxV20": "ms"})
	}
	for _, n := range flow {
		if n["z"] != nil { // without a place on its tab, it would be taken for a server's settings
			n["x"], n["y"] = 0, 0
		}
	}
	packages, _ := filepath.Abs("testdata/senders/node_modules")
	for name, content := range map[string]any{"flows.json": flow, "flows_cred.json": credentials, "settings.json": node{
		"flowFile": "flows.json", "credentialSecret": false, "httpAdminRoot": false, "httpNodeRoot": false, "uiHost": "127.0.0.1",
		"nodesDir": filepath.Join(packages, "node-red-contrib-influxdb"), "telemetry": node{"enabled": false, "updateNotification": false},
		"externalModules": node{"autoInstall": false, "palette": node{"allowInstall": false}},
	}} {
		encoded, _ := json.Marshal(content)
		s.must(os.WriteFile(filepath.Join(dir, name), encoded, 0o600))
	}

	red := exec.CommandContext(t.Context(), needs.Program(t, "node"), filepath.Join(packages, "node-red/red.js"),
		"--no-telemetry", "--userDir", dir, "--settings", filepath.Join(dir, "settings.json"))
	red.Env = append(os.Environ(), "NODE_EXTRA_CA_CERTS="+s.ca, "HOME="+dir)
	s.start(red)
	s.valueAtHQ(`v2_celsius{room="hall"}`, "21.5")
	s.valueAtHQ(`flux_celsius{room="hall"}`, "21.5")

	var logged []byte
	waittest.Until(t, "an error in Node-RED", func() bool {
		logged, _ = os.ReadFile(problems)
		return len(logged) > 0
	})
	if text := string(logged); strings.Count(text, "out-") != 1 || !strings.HasPrefix(text, "out-v1") || !strings.Contains(text, "in Node-RED, choose version 2.0") {
		t.Errorf("Node-RED has logged: %s", text)
	}
}

package zabbix

import (
	"bytes"
	"compress/zlib"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"io"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/devices/profiles"
	"banyan/internal/testing/needs"
	"banyan/model"
)

// fake is an agent that answers from a table. A reply that begins with "raw:" is sent without a
// header, and "hang" is never sent.
type fake struct {
	address string

	mu      sync.Mutex
	replies map[string]string
	asked   []string
}

func startFake(t *testing.T, config *tls.Config, replies map[string]string) *fake {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	f := &fake{address: listener.Addr().String(), replies: replies}
	if config != nil {
		listener = tls.NewListener(listener, config)
	}
	var wg sync.WaitGroup
	t.Cleanup(func() { listener.Close(); wg.Wait() })
	wg.Go(func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			wg.Go(func() { f.serve(conn) })
		}
	})
	return f
}

func (f *fake) serve(conn net.Conn) {
	defer conn.Close()
	key, err := decodeReply(conn)
	if err != nil {
		return
	}
	f.mu.Lock()
	reply, known := f.replies[key]
	f.asked = append(f.asked, key)
	f.mu.Unlock()
	switch raw, isRaw := strings.CutPrefix(reply, "raw:"); {
	case !known:
		_, _ = conn.Write(frame("ZBX_NOTSUPPORTED\x00Unsupported item key."))
	case reply == "hang":
		_, _ = io.Copy(io.Discard, conn)
	case isRaw:
		_, _ = io.WriteString(conn, raw)
	default:
		_, _ = conn.Write(frame(reply))
	}
}

func (f *fake) set(key, reply string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.replies[key] = reply
}

func (f *fake) requests(prefix string) []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(f.asked), func(key string) bool { return !strings.HasPrefix(strings.ToLower(key), prefix) })
}

// rig polls a device by hand.
type rig struct {
	*devicetest.Recorder
	t      *testing.T
	device devices.Device
}

func open(t *testing.T, f *fake, profile string, more devices.Settings) *rig {
	t.Helper()
	driver, given := Driver{}, devices.Settings{"address": model.String(f.address)}
	if profile != "" {
		driver.Profiles, given["profile"] = devicetest.Profile(t, Check, "kind: zabbix\n"+profile), model.String("p")
	}
	maps.Copy(given, more)
	settings, err := devices.Resolve(devices.Complete(schema), given)
	if err != nil {
		t.Fatal(err)
	}
	d, err := driver.Open(settings)
	if err != nil {
		t.Fatal(err)
	}
	if profile == "" {
		if err := d.Poll(t.Context(), nil); !errors.Is(err, devices.ErrReshaped) {
			t.Fatalf("the first poll: %v", err)
		}
	}
	return &rig{devicetest.NewRecorder(d.(devices.Shaper).Shape()), t, d}
}

// poll polls, and expects readings: a name, and a part of "VALUE QUALITY".
func (r *rig) poll(readings ...string) {
	r.t.Helper()
	if err := r.device.Poll(r.t.Context(), r.Recorder); err != nil {
		r.t.Fatal(err)
	}
	for _, reading := range readings {
		name, want, _ := strings.Cut(reading, " ")
		u, there := r.All()[name]
		if got := u.Value.String() + " " + u.Quality.String(); !there || !strings.Contains(got, want) {
			r.t.Errorf("%s is %s (published: %v), want %s", name, got, there, want)
		}
	}
	for _, c := range r.Complaints() {
		r.t.Error(c)
	}
}

const volumes = `
tables:
  volumes:
    discovery: vfs.fs.discovery
    index: "{#FSNAME}"
    where: {type: ext4}
    columns:
      type: {macro: "{#FSTYPE}"}
      used: {key: "vfs.fs.size[{#FSNAME},pused]"}
`

func TestDriver(t *testing.T) {
	f := startFake(t, nil, map[string]string{"a": "1", "vfs.fs.discovery": `[{"{#FSNAME}":"/","{#FSTYPE}":"ext4"}]`})
	driver := Driver{Profiles: devicetest.Profile(t, Check, "kind: zabbix\npoints: {a: {key: a}}"+volumes)}
	devicetest.Run(t, driver, devices.Settings{"address": model.String(f.address)})
}

func TestHeavyBrokenPeer(t *testing.T) {
	needs.Time(t)
	f := startFake(t, nil, map[string]string{"a": "1", "vfs.fs.discovery": `[{"{#FSNAME}":"/","{#FSTYPE}":"ext4"}]`})
	driver := Driver{Profiles: devicetest.Profile(t, Check, "kind: zabbix\npoints: {a: {key: a}}"+volumes)}
	devicetest.RunWithBrokenPeer(t, driver, devicetest.Peer{Network: "tcp", Address: f.address}, devices.Settings{"address": model.String(f.address)})
}

func TestABadReplySpoilsOnlyItsValue(t *testing.T) {
	for reply, want := range map[string]string{
		"ZBX_NOTSUPPORTED\x00No such\nfile.": "b: not supported: No such file.",
		"ZBX_ERROR":                          "b: agent error",
		"twelve":                             `"twelve" is not a number`,
		"1_000":                              "is not a number",
		"NaN":                                "is not a number",
		"":                                   "is not a number",
		"raw:":                               "without a reply",
		"raw:SSH-2.0":                        "byte 1 of the reply",
		"raw:ZBXD\x01\x02":                   "after 6 bytes of its header",
		"raw:ZBXD\x09\x01\x00\x00\x00\x00\x00\x00\x001":  "byte 5 of the reply",
		"raw:ZBXD\x01\xff\xff\xff\xff\x00\x00\x00\x00":   "byte 6 of the reply: it announces 4294967295 bytes",
		"raw:ZBXD\x01\x03\x00\x00\x00\x00\x00\x00\x0012": "after 2 of its 3 bytes",
		"raw:" + compressed(strings.Repeat("1", 1e6), 2): "do not decompress",
		strings.Repeat("1", maxText+1):                   "the limit is",
	} {
		f := startFake(t, nil, map[string]string{"a": "1", "b": "2", "c": "raw:" + compressed("3", 1)})
		r := open(t, f, "points: {a: {key: a}, b: {key: b}, c: {key: c}}", nil)
		r.poll("b 2 good")
		f.set("b", reply)
		r.poll("a 1 good", "b bad", "c 3 good", "problems "+want)
	}
}

func TestAnAgentsTimeoutIsNoMissingValue(t *testing.T) {
	f := startFake(t, nil, map[string]string{"a": "ZBX_NOTSUPPORTED\x00Timeout while executing a shell script.", "b": "25.7"})
	open(t, f, "points: {a: {key: a}, b: {key: b, type: int64}, c: {key: c}}", nil).poll("a bad/device-error", "b 25 good", "c bad/not-supported")
}

func compressed(text string, announced uint32) string {
	var data bytes.Buffer
	z := zlib.NewWriter(&data)
	_, _ = z.Write([]byte(text))
	z.Close()
	return string(binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint32([]byte("ZBXD\x03"), uint32(data.Len())), announced)) + data.String()
}

func TestASlowKeySpoilsOnlyItsValueAndASilentAgentIsDown(t *testing.T) {
	f := startFake(t, nil, map[string]string{"a": "hang", "b": "2"})
	driver := Driver{Profiles: devicetest.Profile(t, Check, "kind: zabbix\npoints: {a: {key: a}, b: {key: b}}")}
	r := devicetest.Start(t, driver, "address="+f.address, "profile=p", "timeout=300ms", "poll_interval=50ms")
	devicetest.Await(t, r.Recorder, "state ok", "a - bad", "b 2 good", "problems no answer in time")
	f.set("agent.ping", "hang")
	devicetest.Await(t, r.Recorder, "state no-response")
	f.set("agent.ping", "raw:")
	devicetest.Await(t, r.Recorder, "state failed", "last_error Server lists this node")
}

func TestValues(t *testing.T) {
	f := startFake(t, nil, map[string]string{"n": "18446744073709551000", "s": "1700000000", "j": `{"a b":[{"c":9007199254740993}]}`})
	r := open(t, f, `points:
  rate: {key: n, rate: true}
  since: {key: s, type: time}
  named: {key: s, values: {1700000000: then}}
  deep: {key: j, json: "$['a b'][0].c", type: int64}
  absent: {key: j, json: $.x}`, nil)
	r.poll("rate not-yet-read", "since 2023-11-14", "named then good", "deep 9007199254740993 good", "absent not-supported")
	if asked := f.requests("s"); len(asked) != 1 {
		t.Errorf("one key was requested as %q", asked)
	}
	first := r.Named("rate").Source
	f.set("n", "18446744073709551100")
	r.poll("rate good")
	if u := r.Named("rate"); u.Value.Float64() <= 0 || u.Source <= first {
		t.Errorf("the rate is %v", u)
	}
	f.set("n", "5")
	r.poll("rate not-yet-read")
}

func TestDiscovery(t *testing.T) {
	const two = `{"data":[{"{#FSNAME}":"/","{#FSTYPE}":"ext4"},{"{#FSNAME}":"a,b","{#FSTYPE}":"ext4"},{"{#FSNAME}":"/proc","{#FSTYPE}":"proc"}]}`
	f := startFake(t, nil, map[string]string{"vfs.fs.size[/,pused]": "12.5", `vfs.fs.size["a,b",pused]`: "7"})
	r := open(t, f, volumes, devices.Settings{"max_rows": model.Int64(2)})
	for reply, want := range map[string]string{
		`[{"{#FSNAME}":}]`: "byte 15 of the reply", `[1]`: "element 1", `{}`: "array", `[{"{#FSTYPE}":"ext4"}]`: "has no {#FSNAME}",
		strings.Replace(two, `:"proc"`, `:"ext4"`, 1): "max_rows is 2", "ZBX_NOTSUPPORTED": "not supported",
	} {
		f.set("vfs.fs.discovery", two)
		r.poll("volumes/root:used 12.5 good", "volumes/a-b:used 7 good")
		f.set("vfs.fs.discovery", reply)
		r.poll("volumes/root:used bad", "volumes/a-b:used bad", "problems "+want)
	}
	f.set("vfs.fs.discovery", "[]")
	r.poll()
	if rows, asked := r.At("volumes").Children(), f.requests("vfs.fs.size[/proc"); len(rows)+len(asked) > 0 {
		t.Errorf("rows %q, requests %q", rows, asked)
	}
}

func TestOnlyCommandsThatTheSiteAllowsAreSent(t *testing.T) {
	f := startFake(t, nil, map[string]string{
		"system.run[echo a]": "1",
		"list":               `[{"{#X}":"a"},{"{#X}":"a; id"},{"{#X}":"a]\nsystem.run[id"},{"{#X}":"a,nowait"},{"{#X}":"a\u0000"}]`,
	})
	const profile = `
points: {plain: {key: "system.run[id]"}, upper: {key: "System.RUN[echo a]"}, quoted: {key: 'system.run["echo a"]'}}
tables:
  found: {discovery: "system.run[ls]", index: "{#X}", columns: {x: {macro: "{#X}"}}}
  rows: {discovery: list, index: "{#X}", columns: {run: {key: "system.run[echo {#X}]"}, other: {key: "other[{#X}]"}}}`
	open(t, f, profile, nil).poll("plain not-configured", "rows/a:run not-configured", "problems allowed_commands")
	open(t, f, profile, devices.Settings{settingCommands: model.String(f.address + " system.run[echo a]\r\n")}).poll("rows/a:run 1 good", "upper not-configured")
	if sent := slices.DeleteFunc(f.requests(""), func(key string) bool { return !strings.Contains(strings.ToLower(key), "system.run") }); !slices.Equal(sent, []string{"system.run[echo a]"}) {
		t.Errorf("the agent got %q", sent)
	}
	if !schema.Settings[schema.SettingIndex(settingCommands)].Local {
		t.Error("commands can be allowed over a link")
	}
}

func TestProfileMistakes(t *testing.T) {
	for text, want := range map[string]string{
		`points: {a: {key: " system.run[id]"}}`:                                          "byte 1 of the key",
		`points: {a: {key: '{"request":"passive checks"}'}}`:                             "byte 1 of the key",
		`points: {a: {key: "a[b]system.run[id]"}}`:                                       "text follows",
		`points: {a: {key: "a[b"}}`:                                                      "does not end",
		`points: {a: {key: "a[{#B}]"}}`:                                                  "only a column",
		`points: {a: {key: a, json: "$..b"}}`:                                            "byte 2 of the path",
		`tables: {t: {discovery: d, index: "{#A}", columns: {a: {key: "system.{#A}"}}}}`: "byte 8 of the key",
		`tables: {t: {discovery: d, index: A, columns: {a: {key: a}}}}`:                  "not a discovery macro",
	} {
		_, err := profiles.Parse("p.yaml", "p", []byte("kind: zabbix\n"+text), map[string]profiles.Check{Kind: Check})
		if err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "p.yaml:2") {
			t.Errorf("%s: %v, want %s", text, err, want)
		}
	}
}

func TestDefaultProfilesHaveTheStandardChecks(t *testing.T) {
	const oomKey = `vfs.file.regexp[/proc/vmstat,"^oom_kill ([0-9]+)",,,,\1]`
	services := func(state string) string {
		return `[{"{#SERVICE.NAME}":"Spooler","{#SERVICE.DISPLAYNAME}":"Print Spooler","{#SERVICE.STATENAME}":"` + state + `","{#SERVICE.STARTUPNAME}":"automatic","{#SERVICE.STARTUPTRIGGER}":0}]`
	}
	for _, c := range []struct {
		replies            map[string]string
		key, then, failing string
	}{
		{map[string]string{
			"system.uname": "Windows WEB1 10.0.17763 Microsoft Windows Server 2019 x64", "system.cpu.util[all,system,avg1]": "97", "vm.memory.size[pused]": "96",
			"vfs.fs.discovery":      `[{"{#FSNAME}":"C:","{#FSTYPE}":"NTFS","{#FSDRIVETYPE}":"fixed"},{"{#FSNAME}":"D:","{#FSTYPE}":"UDF","{#FSDRIVETYPE}":"cdrom"}]`,
			"vfs.fs.size[C:,pused]": "99", "vfs.fs.size[D:,pused]": "100", "service.discovery": services("running"), "proc.num[db]": "0",
		}, "service.discovery", services("stopped"), "C: filesystem critical; Print Spooler windows-service critical; cpu_percent cpu warning; db process critical; memory_used_percent memory warning"},
		{map[string]string{
			"system.uname": "Linux web1", "system.cpu.util[all,idle,avg1]": "3", "vm.memory.size[pavailable]": "4", "proc.num[db]": "1",
			"net.if.discovery": `[{"{#IFNAME}":"eth0"}]`, "vfs.file.contents[/sys/class/net/eth0/operstate]": "up",
		}, "vfs.file.contents[/sys/class/net/eth0/operstate]", "down", "cpu_percent cpu warning; eth0 port-down warning; memory_used_percent memory warning"},
		{map[string]string{
			"system.uname": "Linux web1", "system.cpu.util[all,idle,avg1]": "3", "vm.memory.size[pavailable]": "4", "proc.num[db]": "1", "system.localtime": "1000000000", oomKey: "2",
			"vfs.fs.discovery": `[{"{#FSNAME}":"/","{#FSTYPE}":"ext4"}]`, "vfs.fs.inode[/,pused]": "99",
		}, oomKey, "3", "/ filesystem critical; cpu_percent cpu warning; local_time host-clock warning; memory_used_percent memory warning; oom_kills out-of-memory warning"},
		{map[string]string{
			"system.uname": "Linux web1", "system.cpu.util[all,idle,avg1]": "3", "vm.memory.size[pavailable]": "4", "proc.num[db]": "1", "kernel.openfiles": "900", "kernel.maxfiles": "1000",
			"vfs.fs.discovery": `[{"{#FSNAME}":"/","{#FSTYPE}":"ext4","{#FSOPTIONS}":"rw,errors=remount-ro"},{"{#FSNAME}":"/image","{#FSTYPE}":"ext4","{#FSOPTIONS}":"ro"}]`,
		}, "vfs.fs.discovery", `[{"{#FSNAME}":"/","{#FSTYPE}":"ext4","{#FSOPTIONS}":"ro,errors=remount-ro"},{"{#FSNAME}":"/image","{#FSTYPE}":"ext4","{#FSOPTIONS}":"ro"}]`,
			"/ filesystem critical; cpu_percent cpu warning; memory_used_percent memory warning; open_files file-descriptors warning"},
	} {
		f, checker := startFake(t, nil, c.replies), devicetest.Checker{}
		r := open(t, f, "", devices.Settings{devices.SettingWatchProcesses: model.String("db")})
		r.poll("cpu_percent 97 good", "memory_used_percent 96 good")
		checker.Failing(t, r.device, r.Recorder)
		f.set(c.key, c.then)
		r.poll()
		if got := checker.Failing(t, r.device, r.Recorder); got != c.failing {
			t.Errorf("failing: %s\nwant: %s", got, c.failing)
		}
	}
}

func TestPortChecksOfLinux(t *testing.T) {
	f := startFake(t, nil, map[string]string{
		"system.uname": "Linux", "net.if.discovery": `[{"{#IFNAME}":"eth0"}]`, "vfs.file.contents[/sys/class/net/eth0/speed]": "10",
		"net.if.in[eth0,bytes]": "1", "net.if.out[eth0,bytes]": "1", "net.if.in[eth0,packets]": "1", "net.if.in[eth0,errors]": "1",
	})
	r := open(t, f, "", nil)
	r.poll()
	f.set("net.if.out[eth0,bytes]", "1000000000000")
	f.set("net.if.in[eth0,errors]", "1000000")
	r.poll()
	if got := new(devicetest.Checker).Failing(t, r.device, r.Recorder); got != "eth0 port-errors critical; eth0 port-utilization warning" {
		t.Errorf("failing: %s", got)
	}
}

func TestTLS(t *testing.T) {
	authority, from, to := devicetest.NewAuthority(t), time.Now().Add(-time.Hour), time.Now().Add(time.Hour)
	f := startFake(t, authority.Server(from, to, "web1"), map[string]string{"a": "1"})
	for _, c := range []struct {
		ca, setting, value string
		good               bool
	}{
		{authority.PEM, "server_name", "web1", true}, {authority.PEM, "server_name", "", false},
		{authority.PEM, devices.SettingServerSubject, "CN=web1", true}, {authority.PEM, devices.SettingServerSubject, "CN=web2", false},
		{devicetest.NewAuthority(t).PEM, devices.SettingServerSubject, "CN=web1", false},
	} {
		r := open(t, f, "points: {a: {key: a}}", devices.Settings{"tls": model.Bool(true), "ca": model.String(c.ca), c.setting: model.String(c.value)})
		if err := r.device.Poll(t.Context(), r.Recorder); (err == nil) != c.good {
			t.Errorf("%s=%s: %v", c.setting, c.value, err)
		}
	}
}

func TestColumnsSelectTheirRowOfOneReply(t *testing.T) {
	f := startFake(t, nil, map[string]string{"all": `[{"name":"a","used":1,"options":"rw"},{"name":"b'c","used":2,"options":"ro"}]`})
	open(t, f, `tables:
  t:
    discovery: all
    index: "{#N}"
    macros: {"{#N}": $.name}
    columns:
      used: {key: all, json: "$[?(@.name == '{#N}')].used"}
      none: {key: all, json: "$[?(@.name == 'x')].used"}
      locked: {key: all, json: "$[?(@.name == '{#N}')].options", preprocess: [{regex: ro, output: '1', otherwise: '0'}]}`, nil).
		poll("t/a:used 1 good", "t/b-c:used 2 good", "t/a:none not-supported", "t/a:locked 0 good", "t/b-c:locked 1 good")
}

func FuzzReply(f *testing.F) {
	f.Add(frame(`[{"{#A}":"b","c":[1]}]`), "$.c[0]")
	f.Add([]byte(compressed("12", 2)), "$")
	f.Fuzz(func(t *testing.T, data []byte, at string) {
		text, _ := decodeReply(bytes.NewReader(data))
		if len(text) > maxReply {
			t.Fatalf("%d bytes", len(text))
		}
		p, _ := parsePath(at)
		for _, f := range []format{{}, {csv: true}, {xml: true}} {
			document, _ := f.decode(text)
			_, _ = parseDiscovery(document, map[string]path{"{#P}": p})
			if root, isXML := document.(*element); isXML && root != nil {
				x, _ := parseXPath(at)
				x.texts(root, nil)
			}
		}
		for _, kind := range []model.Type{model.TypeBool, model.TypeInt64, model.TypeFloat64, model.TypeString, model.TypeTime, model.TypeDuration} {
			if v, _, err := parseValue(&profiles.Point{Type: kind}, text); err == nil && v.Type() != kind {
				t.Fatalf("%q as %s is %v", text, kind, v)
			}
		}
	})
}

// FuzzKey checks that a discovered value changes neither a key's name nor its number of parameters.
func FuzzKey(f *testing.F) {
	for _, value := range []string{"a", "a,b", `"`, `a\`, `\",b`, "]", "[a", " a", ""} {
		f.Add(`k[{#A}, "x{#A}",[b,{#A}],]`, value)
	}
	f.Fuzz(func(t *testing.T, text, value string) {
		k, err := parseKey(text)
		if err != nil {
			return
		}
		expanded, _ := k.expand(map[string]string{"{#A}": value}, nil)
		if after, err := parseKey(expanded); err == nil && (after.name != k.name || len(after.parameters) != len(k.parameters)) {
			t.Fatalf("%s with %q is %s", text, value, expanded)
		}
	})
}

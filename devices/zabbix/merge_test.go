package zabbix

import (
	"errors"
	"strings"
	"testing"
	"testing/fstest"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/devices/profiles"
	"banyan/model"
)

// application is a profile with the names that all such profiles have, on keys of its own.
func application(name string) *fstest.MapFile {
	return &fstest.MapFile{Data: []byte(strings.ReplaceAll(`kind: zabbix
points:
  uptime: {key: APP.uptime}
  limit: {key: APP.limit}
  twice: {compute: vars.limit * 2.0}
tables:
  pools: {discovery: APP.pools, index: "{#P}", columns: {limit: {key: "APP.free[{#P}]"}}}
checks:
  down: {value: uptime, warning_when: value < vars.limit}
  full: {table: pools, value: limit, warning_when: vars.limit == 0.0, depends_on: [down]}
layout: {tiles: [uptime]}
`, "APP", name))}
}

func TestSeveralProfilesKeepTheirOwnValuesAndChecks(t *testing.T) {
	registry, err := profiles.NewRegistry(profiles.Config{
		Checks: map[string]profiles.Check{Kind: Check}, Shipped: fstest.MapFS{"zabbix-web.yaml": application("web"), "zabbix-my-db.yaml": application("db")},
	})
	if err != nil {
		t.Fatal(err)
	}
	f := startFake(t, nil, map[string]string{
		"system.uname": "Linux", "system.uptime": "7200", "web.uptime": "50", "web.limit": "10", "db.uptime": "60", "db.limit": "100",
		"web.pools": `[{"{#P}":"a"}]`, "web.free[a]": "1", "db.pools": `[{"{#P}":"b"}]`, "db.free[b]": "0",
	})
	openWith := func(list string) (devices.Device, error) {
		settings, _ := devices.Resolve(devices.Complete(schema), devices.Settings{"address": model.String(f.address), "profile": model.String(list)})
		return Driver{Profiles: registry}.Open(settings)
	}
	for _, wrong := range []string{"zabbix-web,", "zabbix-web,zabbix-web", "zabbix-web,other"} {
		if _, err := openWith(wrong); err == nil {
			t.Errorf("%s is accepted", wrong)
		}
	}

	d, err := openWith("@system, zabbix-web,zabbix-my-db")
	if err != nil || !errors.Is(d.Poll(t.Context(), nil), devices.ErrReshaped) {
		t.Fatal(err)
	}
	r := &rig{devicetest.NewRecorder(d.(devices.Shaper).Shape()), t, d}
	r.poll("uptime 2h", "web_uptime 50 good", "my_db_uptime 60 good", "twice 20 good", "my_db_twice 200 good", "pools/a:limit 1 good", "my_db_pools/b:limit 0 good")
	if got := new(devicetest.Checker).Failing(t, d, r.Recorder); got != "b my-db-full warning; my_db_uptime my-db-down warning" {
		t.Errorf("failing: %s", got)
	}
	checks, _ := d.(devices.Checked).Checks()
	if last := checks[len(checks)-1]; last.DependsOn != "my-db-down" {
		t.Errorf("%s depends on %s", last.Name, last.DependsOn)
	}
}

func TestDelayedServicesAreWatched(t *testing.T) {
	services := func(state string) string {
		return strings.ReplaceAll(`[{"{#SERVICE.NAME}":"MSSQLSERVER",REST},{"{#SERVICE.NAME}":"sppsvc",REST}]`, "REST",
			`"{#SERVICE.STATENAME}":"`+state+`","{#SERVICE.STARTUPNAME}":"automatic delayed","{#SERVICE.STARTUPTRIGGER}":0`)
	}
	f, checker := startFake(t, nil, map[string]string{"system.uname": "Windows DB1 10.0.20348 Microsoft Windows Server 2022 x64"}), devicetest.Checker{}
	r := open(t, f, "", nil)
	for _, c := range [][2]string{{"running", ""}, {"stopped", "MSSQLSERVER windows-service critical"}, {"unknown", "MSSQLSERVER windows-service warning"}} {
		f.set("service.discovery", services(c[0]))
		r.poll("software_version 10.0.20348 good", "model not-supported")
		if got := checker.Failing(t, r.device, r.Recorder); got != c[1] {
			t.Errorf("%s: failing: %s", c[0], got)
		}
	}

	var got string
	for i := range 8 {
		f.set("service.discovery", services([]string{"stopped", "running"}[i%2]))
		r.poll()
		got = checker.Failing(t, r.device, r.Recorder)
	}
	if got != "MSSQLSERVER restart-loop warning" {
		t.Errorf("after four starts: %q", got)
	}
}

package main

import (
	"net"
	"os/exec"
	"path/filepath"
	"testing"

	"banyan/internal/testing/needs"

	"github.com/rogpeppe/go-internal/testscript"
)

// TestHeavyZabbixTemplate has a node poll net-snmp's agent with a converted template.
func TestHeavyZabbixTemplate(t *testing.T) {
	needs.Time(t)
	snmpd := needs.Program(t, "snmpd")
	template, err := filepath.Abs("internal/zabbixtemplate/testdata/cabinet.yaml")
	if err != nil {
		t.Fatal(err)
	}
	commands := map[string]func(*testscript.TestScript, bool, []string){"code": expectCode, "until": untilDone}
	testscript.Run(t, testscript.Params{Dir: "testdata/zabbix", Cmds: commands, Setup: func(e *testscript.Env) error {
		e.Setenv("SNMPD", snmpd)
		e.Setenv("TEMPLATE", template)
		free, err := net.ListenPacket("udp", "127.0.0.1:0")
		if err != nil {
			return err
		}
		defer func() { _ = free.Close() }()
		e.Setenv("AGENT", free.LocalAddr().String())
		e.Defer(func() {
			_ = exec.Command("banyan", "topology", "down", "--dir", filepath.Join(e.WorkDir, "D")).Run() // it is down unless the test failed
		})
		return surroundings(e)
	}})
}

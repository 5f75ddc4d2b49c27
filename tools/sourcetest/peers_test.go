package sourcetest

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
)

// machine is a folder with a copy of tools/peers, which sees only the programs and files in there.
// At first it has every peer, no apt-get, and a user who is not root.
type machine struct {
	t   *testing.T
	dir string
}

func newMachine(t *testing.T) *machine {
	m := &machine{t: t, dir: t.TempDir()}
	m.must(os.CopyFS(filepath.Join(m.dir, "tools/no-daemons"), os.DirFS(filepath.Join(root, "tools/no-daemons"))))
	script, err := os.ReadFile(filepath.Join(root, "tools/peers"))
	m.must(err)
	confined := strings.NewReplacer("\t/usr/", "\t"+m.dir+"/usr/", "\t/etc/", "\t"+m.dir+"/etc/", "$PATH:/usr/sbin:/sbin", "$PATH")
	m.must(os.WriteFile(filepath.Join(m.dir, "tools/peers"), []byte(confined.Replace(string(script))), 0o644))

	m.program("id", "echo 1000")
	m.program("sudo", `echo "sudo $1" >>"$HOME/calls"; [ "$1" != -n ] || shift; exec "$@"`)
	for name := range strings.FieldsSeq("bash cat chmod dirname env fold grep mkdir mktemp rm sed true") {
		path, err := exec.LookPath(name)
		m.must(err)
		m.must(os.Symlink(path, m.path(name)))
	}
	for _, sign := range append(m.list("long"), "gcc", "git", "make", m.dir+"/etc/ssl/certs/ca-certificates.crt") {
		m.program(strings.ReplaceAll(sign, "*", "riscv64-linux-gnu"), "")
	}
	return m
}

func (m *machine) must(err error) {
	m.t.Helper()
	if err != nil {
		m.t.Fatal(err)
	}
}

func (m *machine) path(sign string) string {
	if filepath.IsAbs(sign) {
		return sign
	}
	return filepath.Join(m.dir, "path", sign)
}

func (m *machine) program(sign, script string) {
	m.must(os.MkdirAll(filepath.Dir(m.path(sign)), 0o755))
	m.must(os.WriteFile(m.path(sign), []byte("#!/bin/sh\n"+script+"\n"), 0o755))
}

func (m *machine) remove(sign string) { m.must(os.Remove(m.path(sign))) }

// apt adds an apt-get that prints a plan when it simulates, and runs a command when it installs.
func (m *machine) apt(plan, install string) {
	m.program("apt-get", `echo "apt-get $*" >>"$HOME/calls"
case $* in
*--simulate*) echo '`+plan+`' ;;
install*) `+install+` ;;
esac`)
}

// run returns what a command printed, followed by its calls of sudo and apt-get.
func (m *machine) run(input string, command ...string) (output string, ok bool) {
	cmd := exec.Command(command[0], command[1:]...)
	cmd.Dir, cmd.Stdin = m.dir, strings.NewReader(input)
	cmd.Env = []string{"PATH=" + m.path("."), "HOME=" + m.dir, "TMPDIR=" + m.dir, "SHELL=/bin/sh"}
	printed, err := cmd.CombinedOutput()
	calls, _ := os.ReadFile(filepath.Join(m.dir, "calls")) // absent if there were none
	return string(printed) + string(calls), err == nil
}

func (m *machine) peers(args ...string) (output string, ok bool) {
	return m.run("", append([]string{"bash", "tools/peers"}, args...)...)
}

func (m *machine) list(args ...string) []string {
	output, ok := m.peers(append([]string{"--list"}, args...)...)
	if !ok {
		m.t.Fatal(output)
	}
	return strings.Fields(output)
}

const providesSnmpd = `cat "$HOME/path/nsd" >"$HOME/path/snmpd"; chmod +x "$HOME/path/snmpd"`

func TestPeersDoesNothingIfNothingIsMissing(t *testing.T) {
	if output, ok := newMachine(t).peers("browser"); !ok || output != "" {
		t.Errorf("succeeded: %t, with %s", ok, output)
	}
}

func TestPeersLists(t *testing.T) {
	m := newMachine(t)
	m.remove("snmpd")
	for peer, want := range map[string][]bool{
		"snmpd": {true, true, true}, "chromium": {false, true, true}, "slapd": {false, false, true}, "gcc": {false, false, false},
	} {
		got := []bool{slices.Contains(m.list(), peer), slices.Contains(m.list("browser"), peer), slices.Contains(m.list("long"), peer)}
		if !slices.Equal(got, want) {
			t.Errorf("%s is in the plain, browser and long lists: %v, want %v", peer, got, want)
		}
	}
}

func TestPeersWithOneMissing(t *testing.T) {
	const installs = "needrestart 1"
	for name, c := range map[string]struct {
		prepare     func(*machine)
		args        []string
		typed       string // at a terminal
		ok          bool
		want, never []string
	}{
		"no apt": {
			prepare: func(m *machine) { m.remove("apt-get") }, args: []string{"long"},
			want: []string{"no apt-get", "snmpd (Debian package snmpd)", "syslog-ng"}, never: []string{"sudo"},
		},
		"no terminal":     {ok: true, want: []string{"  snmpd", "dependencies", "sudo -n", "--no-remove", "/tools/no-daemons:", installs}, never: []string{"[y/N]"}},
		"yes":             {typed: "y\n", ok: true, want: []string{"[y/N]", installs}, never: []string{"sudo -n"}},
		"just Enter":      {typed: "\n", want: []string{"apt-get install --no-install-recommends snmpd"}, never: []string{"sudo"}},
		"sudo refuses":    {prepare: func(m *machine) { m.program("sudo", "exit 1") }, want: []string{"needs root", "by hand"}, never: []string{installs}},
		"apt fails":       {prepare: func(m *machine) { m.apt("", "exit 100") }},
		"apt misses it":   {prepare: func(m *machine) { m.apt("", "true") }, want: []string{"still missing", "snmpd (Debian package snmpd)"}},
		"library upgrade": {prepare: upgrades("/usr/lib/libold.so"), ok: true},
		"daemon upgrade":  {prepare: upgrades("/lib/systemd/system/old.service"), want: []string{"--only-upgrade old\n"}},
		"unknown list":    {args: []string{"lnog"}, want: []string{"usage"}, never: []string{"sudo"}},
	} {
		t.Run(name, func(t *testing.T) {
			m := newMachine(t)
			m.remove("snmpd")
			m.apt("Inst snmpd (2 Debian [all])", providesSnmpd+`; echo "needrestart $NEEDRESTART_SUSPEND"`)
			if c.prepare != nil {
				c.prepare(m)
			}

			command := append([]string{"bash", "tools/peers"}, c.args...)
			if c.typed != "" {
				needs.Program(t, "script") // it makes the terminal
				command = []string{"script", "-qec", "bash tools/peers", "/dev/null"}
			}
			output, ok := m.run(c.typed, command...)

			has := func(text string) bool { return strings.Contains(output, text) }
			lacks := func(text string) bool { return !has(text) }
			if ok != c.ok || slices.ContainsFunc(c.want, lacks) || slices.ContainsFunc(c.never, has) {
				t.Errorf("succeeded: %t, want %t, with %q and without %q:\n%s", ok, c.ok, c.want, c.never, output)
			}
		})
	}
}

// upgrades makes apt-get upgrade a dependency that has a file.
func upgrades(file string) func(*machine) {
	return func(m *machine) {
		m.apt("Inst old [1] (2 Debian [all])\nInst snmpd (2 Debian [all]) []", providesSnmpd)
		m.program("dpkg-query", "echo "+file)
	}
}

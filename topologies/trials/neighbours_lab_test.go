package trials

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
)

// switches are Linux bridges with spanning tree, each in a namespace with its own lldpd and snmpd.
// The port of a switch is named after its neighbour. The node berlin reaches them only through the
// cable to the first.
type switches struct {
	*lab
	dir   string
	names []string
}

const switchNet = "192.0.2."

func newSwitches(t *testing.T, names []string, cables [][2]string) *switches {
	t.Helper()
	needs.Root(t)
	needs.Program(t, "ip")
	needs.Program(t, "lldpd")
	needs.Program(t, "snmpd")
	needs.Program(t, "snmpget")
	dir := needs.SocketDir(t)
	if err := os.Chmod(dir, 0o755); err != nil { // lldpd works as a user of its own
		t.Fatal(err)
	}
	s := &switches{lab: newLab(t, "hq", "berlin"), dir: dir, names: names}
	for i, name := range names {
		s.run("ip", "netns", "add", s.space(name))
		t.Cleanup(func() { _ = exec.Command("ip", "netns", "del", s.space(name)).Run() })
		s.ip(name, "link set lo up")
		s.ip(name, fmt.Sprintf("link add br0 address 02:00:5e:00:53:%02x type bridge stp_state 1 forward_delay 200 hello_time 100 priority %d", i+1, 4096*i))
		s.ip(name, "addr add "+s.address(name)+"/24 dev br0")
		s.ip(name, "link set br0 up")
	}
	for _, c := range append([][2]string{{names[0], "berlin"}}, cables...) {
		s.ip(c[0], "link add to-"+c[1]+" type veth peer name to-"+c[0]+" netns "+s.space(c[1]))
		for side, name := range c {
			if name != "berlin" {
				s.ip(name, "link set to-"+c[1-side]+" master br0")
			}
			s.ip(name, "link set to-"+c[1-side]+" up")
		}
	}
	s.ip("berlin", "addr add "+switchNet+"100/24 dev to-"+names[0])
	s.lldpd("berlin", "")
	for i, name := range names {
		agentx := filepath.Join(dir, name+".agentx")
		s.daemon(name, "snmpd", "-f", "-Lo", "-C", "-I", "-smux", "-c", s.write(name+".snmpd", fmt.Sprintf(`agentaddress udp:161
master agentx
agentXSocket %s
sysName %s
view shown included .1.3.6.1.2.1.1
view shown included .1.3.6.1.2.1.2
view shown included .1.3.6.1.2.1.31
view shown included .1.0.8802
rocommunity public default -V shown
dontLogTCPWrappersConnects yes
`, agentx, name)))
		s.await("the AgentX socket of "+name, func() bool { _, err := os.Stat(agentx); return err == nil })
		s.lldpd(name, []string{"macaddress", "ifname"}[i%2], "-X", agentx)
	}
	for _, name := range names { // a node chooses its profiles at the first poll
		s.await("the LLDP-MIB of "+name, func() bool {
			out, _ := exec.Command("ip", "netns", "exec", s.space("berlin"), "snmpget", "-v2c", "-cpublic", "-r0", "-m", "", s.address(name), "1.0.8802.1.1.2.1.3.3.0").Output()
			return strings.Contains(string(out), name)
		})
	}
	return s
}

func (s *switches) address(name string) string {
	for i := range s.names {
		if s.names[i] == name {
			return fmt.Sprint(switchNet, i+1)
		}
	}
	return ""
}

func (s *switches) ip(space, command string) {
	s.t.Helper()
	s.run(append([]string{"ip", "-n", s.space(space)}, strings.Fields(command)...)...)
}

func (s *switches) await(what string, holds func() bool) {
	s.t.Helper()
	waittest.Until(s.t, what, holds)
}

func (s *switches) write(name, text string) string {
	path := filepath.Join(s.dir, name)
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		s.t.Fatal(err)
	}
	return path
}

func (s *switches) lldpd(name, portID string, arguments ...string) {
	config := "configure system hostname " + name + "\nconfigure lldp tx-interval 1\nconfigure lldp tx-hold 8\n"
	if portID != "" {
		config += "configure lldp portidsubtype " + portID + "\n"
	}
	s.daemon(name, append([]string{"lldpd", "-d", "-I", "to-*", "-C", "to-*", "-u", filepath.Join(s.dir, name+".socket"), "-O", s.write(name+".lldpd", config)}, arguments...)...)
}

// daemon runs a program until the test ends, and then kills its process group: lldpd forks.
func (s *switches) daemon(space string, command ...string) {
	s.t.Helper()
	log, err := os.Create(filepath.Join(s.dir, space+"."+command[0]+".log"))
	if err != nil {
		s.t.Fatal(err)
	}
	defer log.Close()
	cmd := exec.Command("ip", append([]string{"netns", "exec", s.space(space)}, command...)...)
	cmd.Env = append(os.Environ(), "MIBS=", "SNMP_PERSISTENT_DIR="+filepath.Join(s.dir, space+".state"))
	cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = log, log, &syscall.SysProcAttr{Setpgid: true}
	if err := cmd.Start(); err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
		_ = cmd.Wait()
		if s.t.Failed() {
			said, _ := os.ReadFile(log.Name())
			s.t.Logf("%s of %s: %s", command[0], space, said[max(len(said)-400, 0):])
		}
	})
}

package wan

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"banyan/internal/testing/waittest"
)

const (
	relayIP  = "10.0.2.2"
	switchIP = "10.0.9.2"

	farSite   = "/north" + mount
	farSwitch = farSite + "/devices/switch1"
)

// remoteSite is a probe below a relay, with a switch that only the probe reaches.
type remoteSite struct {
	hq, relay *node
	probe     *host // nobody logs in there
	device    *host
}

// newRemoteSite sets the probe up with one command. Both tiers may dial only port 443 of the one above.
func (n *network) newRemoteSite() *remoteSite {
	n.Helper()
	s := &remoteSite{hq: n.newPublicHQ(), probe: n.host("site", siteIP), device: n.host("switch", switchIP)}
	s.relay = newNode(n.host("relay", relayIP), "north", 443, "", "--host", relayIP, "--links", "0.0.0.0:443")
	n.firewall(
		allow(siteIP, relayIP, 443), allow(relayIP, hqIP, 443),
		fmt.Sprintf("ip saddr { %[1]s, %[2]s } ip daddr { %[1]s, %[2]s } accept", siteIP, switchIP),
		fmt.Sprintf("ip saddr { %s, %s } drop", relayIP, switchIP),
	)

	grants := []string{"--right", "configure", "--secrets", "--accept-support", "--allow-tunnel"}
	token := s.hq.banyan("invite", "north", "--as", "consumer", "--mount", "/north", "--address", hqURL)
	s.relay.feed(token, append(append([]string{"join", "-"}, grants...), "below")...)

	token = s.relay.banyan("invite", "berlin", "--as", "consumer", "--mount", mount, "--address", "https://"+relayIP)
	s.probe.start(8443, append(append([]string{
		os.Getenv(programVariable), "bootstrap", "--dir", "node", "--name", "berlin", "--accept-fleet",
		"--token-file", n.write("/run/token", token), "--password-file", n.write("/run/password", "nobody needs this"),
	}, grants...), "10.0.9.0/24:22,10.0.9.0/24:80")...)

	s.hq.await(farSite+` +up `, "fleet")
	s.hq.banyan("set", "/users/admin:allow_tunnels", "true")
	s.hq.banyan("create", farSwitch, "tcp", "address="+switchIP+":22")
	return s
}

// startSSH runs OpenSSH on the switch, and returns the client's options for logging in there as root.
func (s *remoteSite) startSSH() []string {
	d := s.device
	d.Helper()
	peers, err := filepath.Abs("../../bin/peers")
	if _, missing := os.Stat(peers + "/usr/sbin/sshd"); err != nil || missing != nil {
		d.Fatal("bin/peers has no sshd: run tools/peers long")
	}
	libraries, _ := filepath.Glob(peers + "/usr/lib/*") // the pattern is valid

	d.run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", "/run/key")
	d.run("mkdir", "/run/sshd")
	d.run("mount", "--bind", d.write("/run/passwd", d.read("/etc/passwd")+"sshd:x:65533:65534::/run/sshd:/bin/false\n"), "/etc/passwd")
	config := d.write("/run/sshd.conf", "HostKey /run/key\nAuthorizedKeysFile /run/key.pub\nStrictModes no\nPidFile none\nSubsystem sftp internal-sftp\n")
	d.start(22, "env", "LD_LIBRARY_PATH="+strings.Join(libraries, ":"), peers+"/usr/sbin/sshd", "-D", "-e", "-f", config)

	return []string{
		"-F", "/dev/null", "-i", "/run/key", "-o", "BatchMode=yes", "-o", "User=root",
		"-o", "UserKnownHostsFile=" + d.write("/run/known_hosts", "switch1 "+d.read("/run/key.pub")),
		"-o", "ProxyCommand=" + os.Getenv(programVariable) + " tunnel " + farSite + "/devices/%h %p --stdio",
	}
}

// startWeb serves a folder from the switch with nginx, and leads a port of hq's loopback there.
func (s *remoteSite) startWeb(folder string, port int) {
	d := s.device
	d.Helper()
	config := "daemon off;\nuser root;\nevents {}\nhttp {\naccess_log off;\ndav_methods PUT;\nclient_max_body_size 0;\nserver { listen 80; root " + folder + "; }\n}\n"
	d.start(80, "nginx", "-e", "stderr", "-c", d.write("/run/web.conf", config))
	s.hq.start(port, os.Getenv(programVariable), "tunnel", farSwitch, "80", "--listen", fmt.Sprint("127.0.0.1:", port))
	waittest.Until(d, "the tunnel is open", func() bool { return strings.Contains(s.hq.banyan("tunnels"), farSwitch) })
}

// must runs a command on the host.
func (h *host) must(words ...string) string {
	h.Helper()
	out, err := h.try("", words...)
	if err != nil {
		h.Fatal(err)
	}
	return out
}

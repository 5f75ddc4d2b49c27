package wan

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/waittest"
)

// The names and addresses of the manual's recipes.
const (
	hqName     = "hq.example.org"
	hqURL      = "https://" + hqName
	hqIP       = "10.0.1.2"
	balancerIP = "10.0.4.2"
	proxyIP    = "10.0.7.2"
	siteIP     = "10.0.8.2"
)

// commandTimeout is longer than `banyan join` takes to give up.
const commandTimeout = 3 * time.Minute

// network is the router between the hosts of one test.
type network struct{ testing.TB }

// newNetwork hides the machine's own directories, so that the recipes' paths work as they are written.
func newNetwork(t testing.TB) *network {
	n := &network{t}
	for _, dir := range []string{"/run", "/dev/shm", "/etc/ssl", "/etc/squid", "/var/lib/nginx", "/var/log"} {
		n.run("mount", "-t", "tmpfs", "-o", "mode=1777", "tmpfs", dir)
	}
	n.run("ip", "link", "set", "lo", "up")
	n.write("/proc/sys/net/ipv4/ip_forward", "1")
	return n
}

func (n *network) run(command ...string) string {
	n.Helper()
	out, err := exec.CommandContext(n.Context(), command[0], command[1:]...).CombinedOutput()
	if err != nil {
		n.Fatalf("%s: %v: %s", strings.Join(command, " "), err, out)
	}
	return string(out)
}

func (n *network) write(path, text string) string {
	n.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		n.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil { // proxies read it as users of their own
		n.Fatal(err)
	}
	return path
}

func (n *network) read(path string) string {
	n.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		n.Fatal(err)
	}
	return string(text)
}

// publish gives hqName an address, for all hosts.
func (n *network) publish(ip string) {
	n.Helper()
	hosts := fmt.Sprintf("127.0.0.1 localhost\n%s %s\n%s proxy.example.org\n", ip, hqName, proxyIP)
	n.run("mount", "--bind", n.write("/run/hosts", hosts), "/etc/hosts")
}

// firewall applies rules, and then drops all other traffic of the site and of its proxy.
func (n *network) firewall(rules ...string) {
	n.Helper()
	n.run("nft", "-f", n.write("/run/firewall.nft", fmt.Sprintf(`table inet firewall {
		chain between {
			type filter hook forward priority 0
			%s
			ip saddr { %[2]s, %[3]s } drop
			ip daddr { %[2]s, %[3]s } drop
		}
	}
	`, strings.Join(rules, "\n"), siteIP, proxyIP)))
}

// allow returns the rules that open one TCP port to one host.
func allow(from, to string, port int) string {
	return fmt.Sprintf("ip saddr %[1]s ip daddr %[2]s tcp dport %[3]d accept\nip saddr %[2]s ip daddr %[1]s tcp sport %[3]d accept", from, to, port)
}

// certificate returns a new self-signed certificate for a name, which may sign others, and its key.
func (n *network) certificate(name string) (certificate, key string) {
	n.Helper()
	n.run("openssl", "req", "-config", "/dev/null", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN="+name,
		"-addext", "subjectAltName=DNS:"+name, "-addext", "basicConstraints=critical,CA:true", "-out", "/run/new.crt", "-keyout", "/run/new.key")
	return n.read("/run/new.crt"), n.read("/run/new.key")
}

// host is a network namespace, alone in a /24 behind the router.
type host struct {
	*network
	name, ip string
	home     string
}

func (n *network) host(name, ip string) *host {
	n.Helper()
	h := &host{network: n, name: name, ip: ip, home: "/run/home/" + name}
	if err := os.MkdirAll(h.home, 0o755); err != nil {
		n.Fatal(err)
	}

	gateway := strings.TrimSuffix(ip, "2") + "1"
	for _, command := range []string{
		"netns add NAME",
		"link add to-NAME up type veth peer name eth0 netns NAME",
		"address add " + gateway + "/24 dev to-NAME",
		"-n NAME link set lo up",
		"-n NAME link set eth0 up gso_max_segs 1", // the router sees packets as they would be on a wire
		"-n NAME address add " + ip + "/24 dev eth0",
		"-n NAME route add 10.0.0.0/16 via " + gateway,
	} {
		n.run(strings.Fields("ip " + strings.ReplaceAll(command, "NAME", name))...)
	}
	return h
}

func (h *host) command(ctx context.Context, words ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "nsenter", append([]string{"--net=/run/netns/" + h.name}, words...)...)
	cmd.Dir = h.home
	cmd.Env = append(os.Environ(), "HOME="+h.home, "BANYAN_CONFIG="+h.home+"/profiles")
	return cmd
}

// try runs a command on the host, and returns its standard output. The error has the rest.
func (h *host) try(input string, words ...string) (string, error) {
	ctx, cancel := context.WithTimeout(h.Context(), commandTimeout)
	defer cancel()

	var stderr bytes.Buffer
	cmd := h.command(ctx, words...)
	cmd.Stdin, cmd.Stderr = strings.NewReader(input), &stderr
	out, err := cmd.Output()
	if err != nil {
		err = fmt.Errorf("at %s, %s: %w: %s", h.name, strings.Join(words, " "), err, &stderr)
	}
	return string(out), err
}

// daemon is a process on a host, with its output in a file.
type daemon struct {
	*exec.Cmd
	log string
}

// start runs a server until the test ends, and waits until it listens at a port. A failed test shows its log.
func (h *host) start(port int, words ...string) daemon {
	h.Helper()
	log, err := os.CreateTemp(h.home, filepath.Base(words[0])+"-*.log")
	if err != nil {
		h.Fatal(err)
	}
	defer log.Close()
	if err := log.Chmod(0o666); err != nil { // a proxy reopens it as its own user
		h.Fatal(err)
	}

	d := daemon{h.command(h.Context(), words...), log.Name()}
	d.Stdout, d.Stderr = log, log
	if err := d.Start(); err != nil {
		h.Fatal(err)
	}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_ = d.Wait() // the end of the test kills it
	}()
	h.Cleanup(func() {
		<-ended
		if h.Failed() {
			h.Logf("%s:\n%s", d.log, h.read(d.log))
		}
	})

	waittest.Until(h, fmt.Sprintf("%s listens at port %d of %s", words[0], port, h.name), func() bool {
		select {
		case <-ended:
			h.Fatalf("%s has ended", words[0])
		default:
		}
		sockets, _ := h.try("", "ss", "-Hltn", fmt.Sprintf("sport = :%d", port))
		return sockets != ""
	})
	return d
}

package machine

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
	"banyan/internal/testing/waittest"

	"golang.org/x/crypto/ssh"
)

// patience is how long a test waits for anything. Emulation is some twenty times slower than the host.
const patience = 5 * time.Minute

// linksInGuest is where the guest reaches the links of headquarters.
const linksInGuest = "10.0.2.100:7443"

// guest is a virtual machine. Its disks are the system (vda), the test's files at /media (vdb), and a blank one (vdc).
type guest struct {
	dir, image string
	ssh, links string // addresses on the host's loopback
	qemu       *exec.Cmd
	client     *ssh.Client
}

// newGuest boots a fresh system that has the files of a folder at /media.
func newGuest(t *testing.T, media, links string) *guest {
	needs.Program(t, "qemu-system-x86_64")
	needs.Program(t, "socat")
	g := &guest{dir: t.TempDir(), image: onHost(t, "../../tools/machine-image"), ssh: porttest.Reserve(t), links: links}
	onHost(t, "cp", "--sparse=always", filepath.Join(g.image, "disk.img"), g.dir+"/system")
	onHost(t, needs.Program(t, "mke2fs"), "-q", "-t", "ext2", "-d", media, g.dir+"/media", "1G")
	onHost(t, "truncate", "-s", "2G", g.dir+"/blank")

	t.Cleanup(g.cutPower)
	g.boot(t)
	g.run(t, "echo '/dev/vdb /media ext2 ro 0 0' >>/etc/fstab && mount /media && sync")
	return g
}

// onHost runs a command and returns its standard output.
func onHost(t *testing.T, command ...string) string {
	t.Helper()
	out, err := output(exec.Command(command[0], command[1:]...))
	if err != nil {
		t.Fatal(err)
	}
	return out
}

func output(cmd *exec.Cmd) (string, error) {
	var complaints strings.Builder
	cmd.Stderr = &complaints
	out, err := cmd.Output()
	if err != nil {
		err = fmt.Errorf("%s: %w: %s%s", cmd.Args, err, out, &complaints)
	}
	return strings.TrimSpace(string(out)), err
}

func (g *guest) boot(t *testing.T) {
	t.Helper()
	network := fmt.Sprintf("user,model=virtio-net-pci,restrict=on,hostfwd=tcp:%s-10.0.2.15:22,guestfwd=tcp:%s-cmd:socat - TCP:%s", g.ssh, linksInGuest, g.links)
	g.qemu = exec.Command("qemu-system-x86_64", "-accel", "tcg", "-smp", "1", "-m", "1536", "-nodefaults", "-display", "none",
		"-kernel", g.image+"/vmlinuz", "-initrd", g.image+"/initrd", "-append", "root=/dev/vda console=ttyS0 quiet mitigations=off net.ifnames=0 noresume",
		"-serial", "file:console", "-serial", "null", "-nic", network)
	for _, disk := range []string{"system", "media", "blank"} {
		g.qemu.Args = append(g.qemu.Args, "-drive", "if=virtio,format=raw,cache=unsafe,file="+disk)
	}
	g.qemu.Dir, g.qemu.Stderr = g.dir, os.Stderr
	g.qemu.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := g.qemu.Start(); err != nil {
		t.Fatal(err)
	}
	g.awaitLogin(t)
}

// cutPower loses all that the guest has not handed to its disks.
func (g *guest) cutPower() {
	if g.qemu != nil && g.qemu.Process != nil {
		_ = g.qemu.Process.Kill()
		_ = g.qemu.Wait()
	}
}

func (g *guest) reboot(t *testing.T) {
	t.Helper()
	const bootID = "cat /proc/sys/kernel/random/boot_id"
	before := g.run(t, bootID)
	_, _ = g.try("systemctl reboot") // the connection may end first
	waittest.Within(t, patience, seldom("the next boot", func() error {
		if err := g.logIn(); err != nil {
			return err
		}
		if id, err := g.try(bootID); err != nil || id == before {
			return errors.New("it has not rebooted")
		}
		return nil
	}))
}

func (g *guest) awaitLogin(t *testing.T) {
	t.Helper()
	waittest.Within(t, patience, seldom("the boot", func() error {
		err := g.logIn()
		if err != nil {
			console, _ := os.ReadFile(g.dir + "/console")
			err = fmt.Errorf("%w; the console shows: %s", err, console)
		}
		return err
	}))
}

// logIn opens the connection that all commands share, because each handshake takes seconds.
func (g *guest) logIn() error {
	secret, _ := os.ReadFile(g.image + "/key")
	key, err := ssh.ParsePrivateKey(secret)
	if err != nil {
		return err
	}
	public, _ := os.ReadFile(g.image + "/host.pub")
	host, _, _, _, err := ssh.ParseAuthorizedKey(public)
	if err != nil {
		return err
	}

	conn, err := net.Dial("tcp", g.ssh)
	if err != nil {
		return err
	}
	defer time.AfterFunc(15*time.Second, func() { conn.Close() }).Stop() // qemu accepts also while the guest does not
	session, channels, requests, err := ssh.NewClientConn(conn, g.ssh, &ssh.ClientConfig{
		User: "root", Auth: []ssh.AuthMethod{ssh.PublicKeys(key)}, HostKeyCallback: ssh.FixedHostKey(host), HostKeyAlgorithms: []string{host.Type()},
	})
	if err != nil {
		return err
	}

	if g.client != nil {
		g.client.Close()
	}
	g.client = ssh.NewClient(session, channels, requests)
	return nil
}

// try runs a shell script as root, and returns all that it prints.
func (g *guest) try(script string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	client := g.client
	defer context.AfterFunc(ctx, func() { client.Close() })()

	session, err := client.NewSession()
	if err != nil {
		return "", err
	}
	defer session.Close()
	out, err := session.CombinedOutput("set -e\n" + script)
	if err != nil {
		err = fmt.Errorf("%s: %w: %s", script, err, out)
	}
	return strings.TrimSpace(string(out)), err
}

func (g *guest) run(t *testing.T, script string) string {
	t.Helper()
	out, err := g.try(script)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// await repeats a script until it succeeds.
func (g *guest) await(t *testing.T, script string) {
	t.Helper()
	waittest.Within(t, patience, seldom("the guest", func() error {
		_, err := g.try(script)
		return err
	}))
}

// seldom pauses after each failed attempt, to leave the CPU to the guest.
func seldom(what string, try func() error) func() error {
	return waittest.Described(what, func() error {
		err := try()
		if err != nil {
			time.Sleep(2 * time.Second)
		}
		return err
	})
}

func contains(t *testing.T, text, want string) {
	t.Helper()
	if !strings.Contains(text, want) {
		t.Fatalf("%q is missing in: %s", want, text)
	}
}

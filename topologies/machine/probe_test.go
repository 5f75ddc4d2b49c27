package machine

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
	"banyan/internal/testing/waittest"
)

// The two versions of this checkout. The second is made by replacing the first in the program, so
// they have one length, and occur nowhere else in it. The first counts as one step from any 0.x release.
const version, nextVersion = "1.0.7777", "1.1.7777"

// media is the folder with the package of this checkout, banyan.deb, and its program, banyan.
var media string

func TestMain(m *testing.M) {
	media, _ = os.MkdirTemp("", "banyan-machine-")
	defer os.RemoveAll(media)
	m.Run()
}

var buildMedia = sync.OnceValue(func() error {
	_, err := output(exec.Command("bash", "-ec", `
		VERSION=$2 ../../tools/package "$1/dist" amd64
		mv "$1"/dist/*.deb "$1/banyan.deb"
		dpkg-deb --fsys-tarfile "$1/banyan.deb" | tar -xC "$1" --strip-components 3 ./usr/bin/banyan
		rm -r "$1/dist"
		chmod 755 "$1"`, "-", media, version))
	return err
})

// probe is a guest that was set up as the manual says, and is linked to a headquarters on the host.
type probe struct {
	*guest
	work        string
	recoveryKey string
	orders      int // makes each change differ from the last
}

// newProbe installs a package. The probe's headquarters always runs this checkout.
func newProbe(t *testing.T, deb func() string) *probe {
	needs.Root(t)
	needs.Program(t, "minisign")
	needs.Program(t, "debootstrap")
	if err := buildMedia(); err != nil {
		t.Fatal(err)
	}
	p := &probe{work: t.TempDir()}
	links := p.startHeadquarters(t)

	files := p.work + "/media"
	onHost(t, "cp", "-al", media, files)
	onHost(t, "cp", "--remove-destination", deb(), files+"/banyan.deb")
	onHost(t, "minisign", "-G", "-W", "-s", p.work+"/release.key", "-p", files+"/release.pub")
	token := p.hq(t, "invite", "probe", "--as", "consumer", "--mount", "/probe", "--address", linksInGuest)

	p.guest = newGuest(t, files, links)
	t.Cleanup(func() { p.showJournal(t) })
	contains(t, p.run(t, "dpkg -i /media/banyan.deb"), "banyan setup")
	said := p.run(t, `banyan setup `+token+` --name probe --right configure --release-key "$(tail -1 /media/release.pub)"`)
	contains(t, said, "the link is up")
	p.recoveryKey = regexp.MustCompile(`recovery key +(\S+)`).FindStringSubmatch(said)[1]
	p.hq(t, "create", "/probe/devices/mark", "simulator", "poll_interval=1h")
	return p
}

func thisPackage() string { return media + "/banyan.deb" }

func (p *probe) startHeadquarters(t *testing.T) (links string) {
	api, links := porttest.Reserve(t), porttest.Reserve(t)
	node := p.command("bootstrap", "--dir", "hq", "--name", "hq", "--api", api, "--links", links)
	node.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := node.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = node.Process.Kill()
		_ = node.Wait()
	})

	waittest.Within(t, patience, seldom("headquarters", func() error {
		_, err := output(p.command("login", api, "--ca", "hq/ca.pem", "--name", "admin"))
		return err
	}))
	return links
}

func (p *probe) command(args ...string) *exec.Cmd {
	const password = "correct horse battery"
	cmd := exec.Command(filepath.Join(media, "banyan"), args...)
	cmd.Dir, cmd.Stdin = p.work, strings.NewReader(password)
	cmd.Env = append(os.Environ(), "BANYAN_CONFIG="+p.work+"/profiles", "BANYAN_INIT_PASSWORD="+password)
	return cmd
}

// hq runs a command at headquarters.
func (p *probe) hq(t *testing.T, args ...string) string {
	t.Helper()
	out, err := output(p.command(append(args, "--timeout", "2m")...))
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// shows waits until a command at headquarters prints what matches a pattern, and returns it.
func (p *probe) shows(t *testing.T, pattern string, args ...string) (out string) {
	t.Helper()
	waittest.Within(t, patience, seldom(fmt.Sprint(args), func() (err error) {
		out, err = output(p.command(args...))
		if !regexp.MustCompile(pattern).MatchString(out) {
			return fmt.Errorf("%s is not in %q (%w)", pattern, out, err)
		}
		return nil
	}))
	return out
}

// obeys waits until the probe confirms a change from headquarters, which shows that it runs and is linked.
func (p *probe) obeys(t *testing.T) {
	t.Helper()
	p.orders++
	p.shows(t, "^set ", "set", "/probe/devices/mark:poll_interval", fmt.Sprintf("%dm", 60+p.orders))
}

func (p *probe) property(t *testing.T, name string) string {
	t.Helper()
	return p.run(t, "systemctl show --value -p "+name+" banyan")
}

// comesBack runs a script that ends the node, and waits for the next one.
func (p *probe) comesBack(t *testing.T, script string) {
	t.Helper()
	pid := p.property(t, "MainPID")
	p.run(t, "pid="+pid+"\n"+script)
	p.await(t, "[ ! -e /proc/"+pid+" ]; systemctl is-active banyan")
	p.obeys(t)
}

const dropIn = "/etc/systemd/system/banyan.service.d/test.conf"

// edit replaces the test's drop-in, as `systemctl edit` does. It takes effect at the next start.
func (p *probe) edit(t *testing.T, lines ...string) {
	t.Helper()
	p.run(t, fmt.Sprintf("mkdir -p %s\ncat >%s <<'END'\n[Service]\n%s\nEND\nsystemctl daemon-reload", filepath.Dir(dropIn), dropIn, strings.Join(lines, "\n")))
}

func (p *probe) restartWith(t *testing.T, lines ...string) {
	t.Helper()
	p.edit(t, lines...)
	p.run(t, "systemctl restart banyan")
	p.obeys(t)
}

// addPlugin installs a shell script as a Nagios plugin, and runs it as a device of that name.
func (p *probe) addPlugin(t *testing.T, name, script string) {
	t.Helper()
	program := "/usr/local/bin/" + name
	p.run(t, fmt.Sprintf("cat >%[1]s <<'END'\n#!/bin/sh\n%[2]s\nEND\nchmod 755 %[1]s; cd /var/lib/banyan; mkdir -p exec; echo %[1]s >>exec/allowed-plugins", program, script))
	p.run(t, "banyan --timeout 2m create /devices/"+name+" nagios poll_interval=10s program="+program)
}

func (p *probe) showJournal(t *testing.T) {
	if t.Failed() {
		journal, _ := p.try("journalctl -u banyan -n 60 --no-hostname --no-pager | cut -c 1-300")
		t.Log(journal)
	}
}

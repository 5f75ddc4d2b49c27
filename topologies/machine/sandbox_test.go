package machine

import (
	"regexp"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
)

// suggested returns the settings of the drop-in that an error prints.
func suggested(t *testing.T, said string) []string {
	t.Helper()
	found := regexp.MustCompile("run `systemctl edit banyan`, add the lines `\\[Service\\]`, `(.*?)`, and restart").FindStringSubmatch(said)
	if found == nil {
		t.Fatalf("no drop-in is suggested: %s", said)
	}
	return strings.Split(found[1], "`, `")
}

// Each part causes an error of the sandbox, and then follows its hint word for word.
func TestHeavyMachineSandboxExplainsItself(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	p := newProbe(t, thisPackage)
	const banyan = "banyan --timeout 2m "

	t.Run("a backup folder", func(t *testing.T) {
		p.run(t, "install -d -o banyan -m 700 '/srv/my backups'; "+banyan+"set /system:backup_dir '/srv/my backups'")
		said, _ := p.try(banyan + "backup now")
		allowed := suggested(t, said)
		p.restartWith(t, allowed...)
		p.run(t, banyan+"backup now; mv '/srv/my backups' /srv/kept")

		p.restartWith(t, allowed...) // while the folder is missing
		p.restartWith(t, "ReadWritePaths=/srv/kept")
		said, _ = p.try(banyan + "doctor")
		contains(t, said, "does not start while /srv/kept is missing")
	})

	t.Run("a serial port, log files and sudo", func(t *testing.T) {
		p.run(t, `echo 'banyan ALL=(root) NOPASSWD: /usr/bin/id' >/etc/sudoers.d/banyan
			touch /tmp/app.log; install -g adm -m 640 /dev/null /var/log/app.log`)
		p.addPlugin(t, "privileged", "sudo -n /usr/bin/id || exit 3")
		p.run(t, banyan+"create /devices/meter modbus serial_device=/dev/ttyS1 profile=power-meter poll_interval=5s")
		p.run(t, banyan+"create /devices/temporary logfile path=/tmp/app.log")
		p.run(t, banyan+"create /devices/private logfile path=/var/log/app.log")

		for _, c := range []struct{ told, then, works string }{
			{"meter:last_error", "meter:state", "^no-response +good"}, // nothing is connected to the port
			{"temporary:last_error", "temporary:state", "^ok +good"},
			{"private:last_error", "private:state", "^ok +good"},
			{"privileged:long_output", "privileged:output", `uid=0\(root\)`},
		} {
			p.restartWith(t)
			p.restartWith(t, suggested(t, p.shows(t, "and restart the service", "get", "/probe/devices/"+c.told, "--json"))...)
			p.shows(t, c.works, "get", "/probe/devices/"+c.then)
		}
	})

	t.Run("a plugin that pings", func(t *testing.T) {
		p.restartWith(t)
		p.addPlugin(t, "pings", "exec /usr/lib/nagios/plugins/check_ping -H 127.0.0.1 -p 1 -w 4000,99% -c 5000,100%")
		p.shows(t, "PING OK", "get", "/probe/devices/pings:output")
	})

	t.Run("the data on another disk, behind LVM", func(t *testing.T) {
		p.run(t, "vgcreate ssd /dev/vdc; lvcreate -n data -l 100%FREE ssd; mkfs.ext4 -q -L banyan /dev/ssd/data")
		p.run(t, recipe(t, "../../docs/guides/install.md", "LABEL=banyan"))
		p.reboot(t)
		p.obeys(t)
		contains(t, p.run(t, "findmnt -no SOURCE /var/lib/banyan"), "/dev/mapper/ssd-data")
		p.hq(t, "create", "/probe/devices/host", "host", "poll_interval=5s", "timeout=1m")
		p.shows(t, `^[1-9]\S* .*good`, "get", "/probe/devices/host/disks/var-lib-banyan:written_bytes")
	})

	t.Run("the data behind a symbolic link", func(t *testing.T) {
		p.run(t, `systemctl stop banyan; umount /var/lib/banyan; sed -i /LABEL=banyan/d /etc/fstab
			mount LABEL=banyan /mnt; rmdir /var/lib/banyan; ln -s /mnt /var/lib/banyan`)
		contains(t, p.run(t, "banyan setup"), "already exists")
		p.obeys(t)
	})

	t.Run("a restore", func(t *testing.T) {
		p.run(t, banyan+"backup --out /root/probe.backup; echo "+p.recoveryKey+" >/root/key")
		p.run(t, "systemctl stop banyan; rm /var/lib/banyan; banyan restore /root/probe.backup --credentials keep --key-file /root/key --dir /var/lib/banyan; banyan setup")
		p.obeys(t)
		contains(t, p.hq(t, "tree", "/probe/devices"), "mark")
	})

	t.Run("remove and purge", func(t *testing.T) {
		p.run(t, "dpkg -r banyan; [ ! -e /usr/bin/banyan ]; [ -z \"$(pgrep -u banyan)\" ]")
		contains(t, p.run(t, "dpkg -P banyan"), "remain in /var/lib/banyan")
		contains(t, p.run(t, "dpkg -i /media/banyan.deb; banyan setup"), "already exists")
		p.obeys(t)
	})
}

// recipe returns the block of shell commands in a page of the manual that contains a text.
func recipe(t *testing.T, page, text string) string {
	for _, block := range regexp.MustCompile("(?s)```sh\n(.*?)```").FindAllStringSubmatch(onHost(t, "cat", page), -1) {
		if strings.Contains(block[1], text) {
			return block[1]
		}
	}
	t.Fatalf("%s has no commands with %s", page, text)
	return ""
}

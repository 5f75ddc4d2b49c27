package machine

import (
	"fmt"
	"testing"
	"time"

	"banyan/internal/testing/needs"
)

func TestHeavyMachineComesBack(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	p := newProbe(t, thisPackage)

	t.Run("signals that mean no end", func(t *testing.T) {
		pid := p.property(t, "MainPID")
		p.run(t, "for signal in HUP HUP USR1 USR2 PIPE; do kill -$signal "+pid+"; sleep 1; done")
		p.await(t, "journalctl -u banyan | grep 'SIGHUP is ignored'")
		p.obeys(t)
		if now := p.property(t, "MainPID"); now != pid {
			t.Errorf("the process %s was replaced by %s", pid, now)
		}
	})

	for _, signal := range []string{"TERM", "INT", "QUIT", "KILL"} {
		t.Run("SIG"+signal, func(t *testing.T) { p.comesBack(t, "kill -"+signal+" $pid") })
	}

	t.Run("a hang", func(t *testing.T) {
		p.comesBack(t, "kill -STOP $pid")
		p.run(t, "journalctl -u banyan | grep 'Watchdog timeout'")
	})

	t.Run("too little memory for a plugin", func(t *testing.T) {
		p.restartWith(t, "MemoryMax=400M")
		pid := p.property(t, "MainPID")
		p.addPlugin(t, "hog", "exec tail /dev/zero")
		p.shows(t, "signal: killed", "get", "/probe/devices/hog:output")
		p.hq(t, "remove", "/probe/devices/hog")
		if now := p.property(t, "MainPID"); now != pid {
			t.Errorf("the process %s was replaced by %s", pid, now)
		}
	})

	t.Run("too little memory for the node", func(t *testing.T) {
		p.comesBack(t, "limit=/sys/fs/cgroup/system.slice/banyan.service/memory.max; echo 4M >$limit; echo 400M >$limit || true")
		p.run(t, "dmesg | grep 'Killed process .* (banyan)'")
	})

	t.Run("a slow start", func(t *testing.T) {
		start := func(lines ...string) time.Duration {
			p.run(t, "systemctl stop banyan")
			p.edit(t, append(lines, "ExecStartPre=")...)
			began := time.Now()
			p.run(t, "systemctl start banyan")
			return time.Since(began)
		}
		timeout := start() * 3 / 2
		if took := start(fmt.Sprintf("TimeoutStartSec=%dms", timeout.Milliseconds()), "CPUQuota=30%"); took < timeout {
			t.Errorf("the start took only %s, so its timeout of %s was not extended", took, timeout)
		}
	})

	t.Run("a start that hangs", func(t *testing.T) {
		p.edit(t)
		p.run(t, "systemctl stop banyan; cd /var/lib/banyan; mv root.pem kept; mkfifo -m 600 root.pem; chown banyan root.pem")
		said, err := p.try("systemctl start banyan")
		if err == nil {
			t.Fatal("it has started without its key")
		}
		contains(t, said, "timeout")
		p.run(t, "cd /var/lib/banyan; mv kept root.pem; systemctl kill -s KILL banyan || true")
		p.obeys(t)
	})

	t.Run("systemctl stop", func(t *testing.T) {
		p.run(t, "systemctl stop banyan; sleep 8") // longer than RestartSec
		if state := p.property(t, "ActiveState"); state != "inactive" {
			t.Errorf("the service is %s", state)
		}
	})

	t.Run("a reboot without a time server, and a late address", func(t *testing.T) {
		p.run(t, "systemctl enable systemd-time-wait-sync; sed -i 's/127.0.0.1:7443/10.0.2.77:7443/' /var/lib/banyan/node.yaml")
		p.reboot(t)
		p.await(t, "journalctl -b -u banyan | grep 'cannot assign requested address'")
		p.run(t, "systemctl list-jobs | grep time-sync.target; systemctl disable --now systemd-time-wait-sync; ip address add 10.0.2.77/24 dev eth0")
		p.obeys(t)
		p.run(t, "sed -i 's/10.0.2.77:7443/127.0.0.1:7443/' /var/lib/banyan/node.yaml; sync")
	})

	t.Run("a power cut", func(t *testing.T) {
		p.hq(t, "create", "/probe/devices/confirmed", "folder")
		p.cutPower()
		p.boot(t)
		p.obeys(t)
		contains(t, p.run(t, "banyan --timeout 2m tree /devices"), "confirmed")
	})
}

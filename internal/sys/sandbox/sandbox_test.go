package sandbox

import (
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/fstest"
)

// inService has the mounts of the packaged unit under systemd 252, and a disk that has failed.
var inService = fstest.MapFS{
	"proc/self/cgroup": {Data: []byte("0::/system.slice/banyan.service\n")},
	"proc/self/status": {Data: []byte("Name:\tbanyan\nNoNewPrivs:\t1\n")},
	"proc/self/mountinfo": {Data: []byte(`152 96 254:0 / / ro,nosuid,relatime shared:74 master:1 - ext4 /dev/vda rw
153 152 0:41 / /dev ro,nosuid,noexec shared:80 - tmpfs tmpfs rw,size=4096k,mode=755
170 152 254:0 /tmp/systemd-private-5f-banyan.service-a1/tmp /tmp rw,nosuid shared:95 master:1 - ext4 /dev/vda rw
171 152 254:0 /var/lib/banyan /var/lib/banyan rw,nosuid shared:96 master:1 - ext4 /dev/vda rw
172 152 254:32 / /mnt/failed\040disk ro,nosuid shared:97 master:2 - ext4 /dev/vdc ro,errors=remount-ro
`)},
	"etc/systemd/system/banyan.service.d/a.conf": {Data: []byte("[Service]\nReadWritePaths=/old\n")},
	"etc/systemd/system/banyan.service.d/b.conf": {Data: []byte("[Service]\nReadWritePaths=\n#ReadWritePaths=/no\nReadWritePaths=/backup -/optional /tmp\n")},
}

func TestOnlyTheSandboxIsBlamed(t *testing.T) {
	s := serviceIn(inService)
	for _, c := range []struct {
		path  string
		errno syscall.Errno
		want  string
	}{
		{"/backup", syscall.EROFS, "`systemctl edit banyan`, add the lines `[Service]`, `ReadWritePaths=-/backup`"},
		{"/srv/100% \"mine\"\nUser=root", syscall.EROFS, "`" + `ReadWritePaths="-/srv/100%% \"mine\"\nUser=root"` + "`"},
		{"/dev/ttyUSB0", syscall.ENOENT, "`PrivateDevices=no`"},
		{"/tmp/mysql.sock", syscall.ENOENT, "`PrivateTmp=no`"},
		{"/mnt/failed disk/backups", syscall.EROFS, ""},
		{"/backup", syscall.ENOENT, ""},
		{"/backup", syscall.ENOSPC, ""},
		{"/tmpfiles/log", syscall.ENOENT, ""},
	} {
		if got := s.hintForPath(c.path, c.errno); !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s, %v: %q", c.path, c.errno, got)
		}
	}
}

func TestNothingIsHintedOutsideAService(t *testing.T) {
	const sudo = `sudo: The "no new privileges" flag is set, which prevents sudo from running as root.`
	if got := serviceIn(inService).hintForOutput(sudo); !strings.Contains(got, "`NoNewPrivileges=no`") {
		t.Errorf("in the service: %q", got)
	}

	container := serviceIn(fstest.MapFS{
		"proc/self/cgroup": {Data: []byte("0::/\n")}, "proc/self/status": inService["proc/self/status"], "proc/self/mountinfo": inService["proc/self/mountinfo"],
	})
	if got := container.hintForOutput(sudo) + container.hintForPath("/backup", syscall.EROFS) + container.hintForGroup("adm"); got != "" {
		t.Errorf("in a container: %q", got)
	}
}

func TestPathsWithoutWhichTheServiceDoesNotStart(t *testing.T) {
	if got := serviceIn(inService).requiredPaths(inService); !slices.Equal(got, []string{"/backup"}) {
		t.Error(got)
	}
}

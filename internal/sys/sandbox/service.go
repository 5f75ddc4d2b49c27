package sandbox

import (
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
)

// service is what a process can see of its own sandbox.
type service struct {
	name            string // without ".service"; empty if the process is not a service
	noNewPrivileges bool
	mounts          []mount
}

// mount is a line of /proc/self/mountinfo.
type mount struct {
	root, point, kind string
	readOnly          bool // this mount is read-only
	diskReadOnly      bool // its whole file system is read-only
}

func currentService() service { return serviceIn(os.DirFS("/")) }

func serviceIn(root fs.FS) (s service) {
	read := func(name string) string {
		text, _ := fs.ReadFile(root, "proc/self/"+name) // without it, no sandbox is recognised
		return string(text)
	}

	for line := range strings.Lines(read("cgroup")) {
		if name, is := strings.CutSuffix(path.Base(line), ".service\n"); is {
			s.name = name
		}
	}
	if s.name == "" {
		return s
	}

	s.noNewPrivileges = strings.Contains(read("status"), "NoNewPrivs:\t1")
	for line := range strings.Lines(read("mountinfo")) {
		before, after, _ := strings.Cut(line, " - ")
		own := strings.Fields(before)
		disk := strings.Fields(after)
		if len(own) >= 6 && len(disk) >= 2 {
			point := strings.ReplaceAll(own[4], `\040`, " ")
			s.mounts = append(s.mounts, mount{own[3], point, disk[0], hasReadOnlyOption(own[5]), hasReadOnlyOption(disk[len(disk)-1])})
		}
	}
	return s
}

func hasReadOnlyOption(options string) bool {
	return slices.Contains(strings.Split(options, ","), "ro")
}

// mountOf returns the mount that a path is on. Of two at the same place, the later one covers the other.
func (s service) mountOf(file string) (found mount) {
	for _, m := range s.mounts {
		within := strings.HasPrefix(path.Clean(file)+"/", strings.TrimSuffix(m.point, "/")+"/")
		if within && len(m.point) >= len(found.point) {
			found = m
		}
	}
	return found
}

// isProtected reports whether ProtectSystem or ProtectHome has made the mount read-only, as opposed to
// the disk being read-only, as after an error.
func (m mount) isProtected() bool { return m.readOnly && !m.diskReadOnly }

func (m mount) isPrivateTmp() bool { return strings.Contains(m.root, "/systemd-private-") }

// isPrivateDev relies on the machine's own /dev being a devtmpfs.
func (m mount) isPrivateDev() bool { return m.point == "/dev" && m.kind == "tmpfs" }

// RequiredPaths returns the paths in this service's drop-ins that must exist for systemd to start it.
func RequiredPaths() []string { return currentService().requiredPaths(os.DirFS("/")) }

func (s service) requiredPaths(root fs.FS) (paths []string) {
	dropIns, _ := fs.Glob(root, "etc/systemd/system/"+s.name+".service.d/*.conf")
	for _, dropIn := range dropIns {
		text, _ := fs.ReadFile(root, dropIn)
		for line := range strings.Lines(string(text)) {
			setting, value, _ := strings.Cut(line, "=")
			if strings.TrimSpace(setting) != "ReadWritePaths" {
				continue
			}

			words := strings.Fields(value)
			if len(words) == 0 {
				paths = nil // an empty value resets the list
			}
			for _, word := range words {
				if word = strings.Trim(word, `"'`); strings.HasPrefix(word, "/") && word != "/tmp" && word != "/var/tmp" {
					paths = append(paths, word)
				}
			}
		}
	}
	return paths
}

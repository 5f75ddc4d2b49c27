// Package sandbox recognises the errors that the sandbox of a systemd service causes, and says which
// drop-in allows what has failed. It owns those hints. It does not change the service.
package sandbox

import (
	"errors"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"banyan/model"
)

// Explain adds a hint to the error of opening or writing a path, if the sandbox has caused it. It
// returns any other error as it is.
func Explain(path string, err error) error {
	hint := Hint(path, err)
	if hint == "" {
		return err
	}
	return &model.Error{Kind: model.KindOf(err), Err: err, Remedy: hint}
}

// Hint returns the hint that Explain adds, or "".
func Hint(path string, err error) string {
	var errno syscall.Errno
	if !errors.As(err, &errno) || !filepath.IsAbs(path) {
		return ""
	}
	if target, err := filepath.EvalSymlinks(path); err == nil {
		path = target
	}
	if errno == syscall.EACCES {
		return currentService().hintForGroup(readingGroup(path))
	}
	return currentService().hintForPath(path, errno)
}

// HintForOutput returns a hint if the output of a failed program shows that the sandbox has stopped it, or "".
func HintForOutput(output string) string {
	if !strings.Contains(output, sudoMessage) && !strings.Contains(output, readOnlyMessage) {
		return ""
	}
	return currentService().hintForOutput(output)
}

// IsTemporary reports whether a path is in the service's own /tmp or /var/tmp, which end with it.
func IsTemporary(path string) bool { return currentService().mountOf(path).isPrivateTmp() }

func (s service) hintForPath(path string, errno syscall.Errno) string {
	switch m := s.mountOf(path); {
	case errno == syscall.EROFS && m.isProtected():
		return s.hint("makes this folder read-only", "ReadWritePaths="+quoted("-"+path))
	case errno == syscall.ENOENT && m.isPrivateTmp():
		return s.hint("hides the machine's "+m.point, "PrivateTmp=no", "ReadWritePaths=/tmp /var/tmp")
	case errno == syscall.ENOENT && m.isPrivateDev():
		return s.hint("hides the machine's devices", "PrivateDevices=no", "SupplementaryGroups=dialout")
	}
	return ""
}

func (s service) hintForGroup(group string) string {
	if group == "" {
		return ""
	}
	return s.hint("runs it without the group "+group, "SupplementaryGroups="+quoted(group))
}

// What programs print when the sandbox stops them.
const (
	sudoMessage     = "sudo: "
	readOnlyMessage = "Read-only file system"
)

// allowingSudo turns off NoNewPrivileges, and each setting that implies it before systemd 255.
var allowingSudo = []string{
	"NoNewPrivileges=no", "CapabilityBoundingSet=~", "PrivateDevices=no", "ProtectHostname=no", "ProtectKernelLogs=no",
	"ProtectKernelModules=no", "ProtectKernelTunables=no", "RestrictAddressFamilies=", "RestrictNamespaces=no", "RestrictRealtime=no",
	"RestrictSUIDSGID=no", "LockPersonality=no", "MemoryDenyWriteExecute=no", "SystemCallArchitectures=", "SystemCallFilter=",
}

func (s service) hintForOutput(output string) string {
	switch {
	case strings.Contains(output, sudoMessage) && s.noNewPrivileges:
		return s.hint("forbids sudo", allowingSudo...)
	case strings.Contains(output, readOnlyMessage) && s.mountOf("/").isProtected():
		return s.hint("makes most folders read-only", "ReadWritePaths=-/THE/FOLDER")
	}
	return ""
}

// hint says what the sandbox does, and which lines undo it. Outside a service it returns "".
func (s service) hint(effect string, lines ...string) string {
	if s.name == "" {
		return ""
	}
	return "the service's sandbox " + effect + ": run `systemctl edit " + s.name + "`, add the lines `[Service]`, `" +
		strings.Join(lines, "`, `") + "`, and restart the service"
}

// quoted writes a word so that systemd reads it as one, and expands nothing in it.
func quoted(word string) string {
	word = strings.ReplaceAll(word, "%", "%%")
	if inQuotes := strconv.Quote(word); len(inQuotes) > len(word)+2 || strings.ContainsAny(word, " '") {
		return inQuotes
	}
	return word
}

// readingGroup returns the group that may read a file where other users may not, unless it is root's.
func readingGroup(path string) string {
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrPermission) && path != "/" {
		return readingGroup(filepath.Dir(path))
	}
	if err != nil || info.Mode()&0o044 != 0o040 {
		return ""
	}

	id := info.Sys().(*syscall.Stat_t).Gid
	group, err := user.LookupGroupId(strconv.Itoa(int(id)))
	if err != nil || id == 0 {
		return ""
	}
	return group.Name
}

package system

import (
	"banyan/internal/doctor"
	"banyan/internal/sys/sandbox"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/federation/backups"
)

// checkService reports what the node's systemd service will lose or refuse at its next restart.
func (n *System) checkService() (found []doctor.Finding) {
	for _, path := range sandbox.RequiredPaths() {
		found = append(found, doctor.Found("service", doctor.Warning, "in its drop-in, put a minus before the path in ReadWritePaths",
			"the service does not start while %s is missing", path))
	}

	system, there := n.Tree.Lookup(controller.SystemPath)
	if there && sandbox.IsTemporary(system.SettingNamed(backups.SettingBackupDir).Text()) {
		found = append(found, doctor.Found("service", doctor.Warning, "set /system:backup_dir to a folder outside /tmp and /var/tmp",
			"backups go to the service's own temporary folder, which is deleted when it stops"))
	}
	return found
}

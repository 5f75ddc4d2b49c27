package host

import (
	"context"
	"slices"

	"github.com/shirou/gopsutil/v4/process"

	"banyan/devices"
	"banyan/devices/profiles"
	"banyan/model"
)

var _ devices.Checked = (*device)(nil)

// transientInterface matches the interfaces of guests, tunnels and USB adapters. The profiles of other drivers repeat it.
const transientInterface = `^(veth|vnet|macvtap|vif|tap|tun|wg|ovpn|ppp|usb|enx|wwan|fw(br|ln|pr)|docker|br-|virbr|lx[cd]|incus|cali|cni|flannel|cilium|kube-|` +
	`eni|gke|azv|podman|tailscale|zt)`

// transientMount matches the mounts of removable media, containers, snapshots and automounts. The
// profiles of other drivers repeat it.
const transientMount = `^/efi$|^/(media|Volumes|run|snap|var/snap|tmp|var/tmp)/|/(docker|containerd|containers|kubelet|rancher|lxc|lxcfs|lxd|incus|machines|schroot|` +
	`iocage|ix-applications|\.ix-apps|\.zfs/snapshot|\.?gvfs|@docker|container-station[^/]*|external|volumeUSB\d*)/|/(sub|base)vol-\d+-`

var checks = func() devices.FixedChecks {
	// The node restarts with its host, so it cannot compare uptimes. The check's learned state survives
	// the restart, and distinguishes a reboot from a new node on a machine that has just started.
	reboot := profiles.Standard("reboot", "", "uptime")
	reboot.Measure = "double(value.getSeconds()) / 60.0"
	reboot.Learn = `value > duration("16m")`

	// Disk images are recognized by their type, because nearly every mount is read-only in the service's
	// sandbox.
	disk := profiles.Standard("filesystem", "disks", "used_percent")
	disk.Where = `!(vars.file_system in ["squashfs", "iso9660", "udf", "erofs", "cramfs", "romfs", "cd9660", "devfs", "tmpfs", "ramfs"])`
	disk.Transient = `vars.mount_point.matches(r"` + transientMount + `") || vars.device.startsWith("/dev/loop")`

	unit := profiles.Standard("systemd-unit", unitFolder, "state")
	unit.Critical.When = `value == "failed"`
	unit.OKWhen(`value in ["active", "inactive", "activating", "deactivating", "reloading", "refreshing"]`)
	unit.Transient = "true" // a unit is shown for an hour after it has failed

	inodes := disk
	inodes.Variable = "inodes_percent"
	inodes.Transient = "true"
	inodes.Message = "{device}: the file system {label} has {measure} % of its inodes in use"

	load := optional("load-per-core", "", "load5")
	load.Measure = "divide(value, vars.cores)"
	load.DependsOn = "cpu"

	files := optional("file-descriptors", "", "open_files")
	files.Measure = "100.0 * divide(value, vars.max_open_files)"

	loop := optional("restart-loop", unitFolder, "restarting")
	loop.Unless = `vars.state == "failed"`
	loop.Warning.When = `count_over(value, 12, "==", "true") >= 4`
	loop.Critical.When = `count_over(value, 12, "==", "true") >= 10`

	return append(devices.FixedChecks{
		profiles.Standard("cpu", "", "cpu_percent"), profiles.Standard("memory", "", "memory_used_percent"), reboot, disk, devices.ProcessCheck(), unit,
		inodes, load, files, loop, optional("out-of-memory", "", "oom_kills"), optional("disk-queue", "disks", "queue"),
	}, portChecks()...)
}()

// optional returns a standard check whose part may disappear without counting as lost.
func optional(name, table, variable string) profiles.DeviceCheck {
	c := profiles.Standard(name, table, variable)
	c.Transient = "true"
	return c
}

// portChecks are the checks of physical interfaces.
func portChecks() []profiles.DeviceCheck {
	down := optional("port-down", "interfaces", "oper_status")
	down.Transient = `has(vars.name) && vars.name.matches("` + transientInterface + `")`
	down.Unless = "vars.up == false"
	down.Learn = `value == "up"`
	down.OKWhen(`value in ["up", "dormant"]`)

	faulty := optional("port-errors", "interfaces", "error_percent")
	faulty.Where = "vars.oper_status != null"

	slow := optional("port-speed", "interfaces", "speed")
	slow.Unless = `vars.oper_status != "up"`
	slow.Measure = "double(value) / 1e6"
	return []profiles.DeviceCheck{down, faulty, slow}
}

// Checks lists the checks of a host.
func (Driver) Checks() []profiles.DeviceCheck { return checks }

var processSchema = devices.ProcessSchema(Kind)

// countProcesses counts the processes of each watched program. Zombies do not count.
func countProcesses(ctx context.Context, programs []string) ([]component, error) {
	all, err := process.ProcessesWithContext(ctx)
	var running []string
	for _, p := range all {
		name, nameErr := p.NameWithContext(ctx)
		if nameErr != nil || !slices.ContainsFunc(programs, func(program string) bool { return devices.CountProcesses(program, []string{name}) > 0 }) {
			continue
		}
		if status, _ := p.StatusWithContext(ctx); !slices.Contains(status, process.Zombie) {
			running = append(running, name)
		}
	}
	components := make([]component, len(programs))
	for i, program := range programs {
		components[i].name = program
		components[i].batch.add(0, model.Int64(devices.CountProcesses(program, running)), err)
	}
	return components, nil
}

kind: zabbix
title: Linux host with a Zabbix agent
points:
  cpu_percent: {key: "system.cpu.util[all,idle,avg1]", scale: -1, offset: 100, min: 0, max: 100, unit: "%", description: CPU utilization of all cores over one minute.}
  memory_used_percent: {key: "vm.memory.size[pavailable]", scale: -1, offset: 100, min: 0, max: 100, unit: "%", description: "Memory in use, without buffers and caches."}
  name: {key: system.hostname, type: string, description: Host name.}
  description: {key: system.uname, type: string, description: Operating system and its version.}
  model: {key: "vfs.file.contents[/sys/class/dmi/id/product_name]", type: string, optional: true, description: Model of the machine.}
  serial_number: {key: "vfs.file.contents[/sys/class/dmi/id/product_serial]", type: string, optional: true, description: "Serial number, if the agent runs as root."}
  software_version: {key: "system.sw.os[name]", type: string, optional: true, description: The distribution and its version.}
  agent_version: {key: agent.version, type: string, description: Version of the agent.}
  uptime: {key: system.uptime, type: duration, description: Time since the system started.}
  processes: {key: "proc.num[]", type: int64, description: Number of processes.}
  memory_size: {key: "vm.memory.size[total]", type: int64, unit: B, description: Installed memory.}
  load1: {key: "system.cpu.load[all,avg1]", description: Load average over 1 minute.}
  load5: {key: "system.cpu.load[all,avg5]", description: Load average over 5 minutes.}
  load15: {key: "system.cpu.load[all,avg15]", description: Load average over 15 minutes.}
  cores: {key: system.cpu.num, type: int64, description: Number of CPU cores.}
  local_time: {key: system.localtime, type: int64, description: "The host's clock, in seconds since 1970."}
  oom_kills: {key: 'vfs.file.regexp[/proc/vmstat,"^oom_kill ([0-9]+)",,,,\1]', type: int64, optional: true, description: Processes killed for lack of memory since the system started.}
  open_files: {key: kernel.openfiles, type: int64, optional: true, description: File descriptors in use.}
  max_open_files: {key: kernel.maxfiles, optional: true, description: The kernel's limit on file descriptors.}
tables:
  storage:
    title: Storage
    description: A local file system.
    discovery: vfs.fs.discovery
    index: "{#FSNAME}"
    where: {file_system: "ext[234]|xfs|btrfs|zfs|f2fs|bcachefs|jfs2?|reiserfs|ubifs|ufs|ffs|vxfs|apfs|hfs|vfat|exfat|ntfs3?|fuseblk|gfs2|ocfs2"}
    unless: {name: "/(var/lib/(docker|containers|kubelet)|run|snap|var/snap)/.*"}
    columns:
      name: {macro: "{#FSNAME}", description: Mount point or drive.}
      file_system: {macro: "{#FSTYPE}", description: Type of the file system.}
      size: {key: "vfs.fs.size[{#FSNAME},total]", type: int64, unit: B, description: Size.}
      used: {key: "vfs.fs.size[{#FSNAME},used]", type: int64, unit: B, description: In use.}
      used_percent: {key: "vfs.fs.size[{#FSNAME},pused]", unit: "%", description: Percentage in use.}
      inodes_percent: {key: "vfs.fs.inode[{#FSNAME},pused]", unit: "%", optional: true, description: Percentage of inodes in use.}
      mount_options: {macro: "{#FSOPTIONS}", optional: true, description: "Mount options, from agents of version 6.4 and later."}
  interfaces:
    title: Network interfaces
    description: A network interface.
    discovery: net.if.discovery
    index: "{#IFNAME}"
    unless: {name: "lo[0-9]*|(veth|cali|lxc|tap|vnet|ifb|docker|virbr|br-|fwbr|fwln|fwpr).*"}
    columns:
      name: {macro: "{#IFNAME}", description: Name.}
      in_rate: {key: "net.if.in[{#IFNAME},bytes]", rate: true, unit: B/s, description: Bytes received per second.}
      out_rate: {key: "net.if.out[{#IFNAME},bytes]", rate: true, unit: B/s, description: Bytes sent per second.}
      in_packet_rate: {key: "net.if.in[{#IFNAME},packets]", rate: true, unit: 1/s, description: Packets received per second.}
      out_packet_rate: {key: "net.if.out[{#IFNAME},packets]", rate: true, unit: 1/s, description: Packets sent per second.}
      in_error_rate: {key: "net.if.in[{#IFNAME},errors]", rate: true, unit: 1/s, description: Inbound errors per second.}
      out_error_rate: {key: "net.if.out[{#IFNAME},errors]", rate: true, unit: 1/s, description: Outbound errors per second.}
      oper_status: {key: "vfs.file.contents[/sys/class/net/{#IFNAME}/operstate]", type: string, description: Operational status.}
      speed: {key: "vfs.file.contents[/sys/class/net/{#IFNAME}/speed]", type: int64, scale: 1000000, min: 1, unit: bit/s, description: Speed of the link. Virtual interfaces have none.}
checks:
  cpu: {value: cpu_percent}
  memory: {value: memory_used_percent}
  reboot: {value: uptime, measure: "double(value.getSeconds()) / 60.0", learn: 'value > duration("16m")'}
  out-of-memory: {value: oom_kills, transient: true}
  load-per-core: {value: load5, measure: "divide(value, vars.cores)", depends_on: [cpu], transient: true}
  file-descriptors: {value: open_files, measure: "100.0 * divide(value, vars.max_open_files)", transient: true}
  host-clock: {value: local_time, measure: "abs(clock_offset(value, 1))", transient: true}
  filesystem:
    - table: storage
      value: used_percent
      transient: >-
        vars.name.matches(r"^/efi$|^/(media|Volumes|run|snap|var/snap|tmp|var/tmp)/|/(docker|containerd|containers|kubelet|rancher|lxc|lxcfs|lxd|incus|machines|schroot|iocage|ix-applications|\.ix-apps|\.zfs/snapshot|\.?gvfs|@docker|container-station[^/]*|external|volumeUSB\d*)/|/(sub|base)vol-\d+-")
    - {table: storage, value: inodes_percent, transient: true, message: "{device}: the file system {label} has {measure} % of its inodes in use"}
    - {table: storage, value: mount_options, transient: true, learn: '!value.matches("(^|,)ro(,|$)")', critical_when: 'value.matches("(^|,)ro(,|$)")',
       message: "{device}: the file system {label} has become read-only", description: "Linux makes a file system read-only after an error. See the kernel's log, or accept the new state."}
  # Below one error in ten seconds the share is 0, because one error is a large share on an idle port.
  port-errors:
    - {table: interfaces, value: in_error_rate, transient: &passing 'vars.name.matches("^(veth|vnet|macvtap|vif|tap|tun|wg|ovpn|ppp|usb|enx|wwan|fw(br|ln|pr)|docker|br-|virbr|lx[cd]|incus|cali|cni|flannel|cilium|kube-|eni|gke|azv|podman|tailscale|zt)")',
       measure: "value < 0.1 ? 0.0 : 100.0 * value / (value + vars.in_packet_rate)"}
    - {table: interfaces, value: out_error_rate, transient: *passing, measure: "value < 0.1 ? 0.0 : 100.0 * value / (value + vars.out_packet_rate)"}
  # A bridge goes down with its last guest.
  port-down: {table: interfaces, value: oper_status, where: '!vars.name.matches("^(podman|lxdbr|incusbr|kube-|cni|flannel)")', transient: *passing, learn: 'value == "up"', ok: up|dormant}
  port-speed: {table: interfaces, value: speed, where: '!vars.name.matches("^(bond|team|br|vmbr|vlan)|[.]")', unless: 'vars.oper_status != "up"', measure: double(value) / 1e6, transient: true}
  port-utilization:
    table: interfaces
    value: in_rate
    unless: "!has(vars.speed) || vars.speed == null || vars.speed <= 0" # as while the link is down
    transient: *passing
    measure: "800.0 * (has(vars.out_rate) && vars.out_rate != null && vars.out_rate > value ? vars.out_rate : value) / double(vars.speed)"
layout:
  tables:
    storage: [used_percent, used, size]
  titles: {storage.used_percent: Full}

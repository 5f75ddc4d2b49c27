kind: zabbix
title: Windows host with a Zabbix agent
points:
  cpu_percent: {key: "system.cpu.util[all,system,avg1]", min: 0, max: 100, unit: "%", description: CPU utilization of all cores over one minute.}
  memory_used_percent: {key: "vm.memory.size[pused]", min: 0, max: 100, unit: "%", description: Memory in use.}
  name: {key: system.hostname, type: string, description: Host name.}
  description: {key: system.uname, type: string, description: Operating system and its version.}
  model: {key: 'wmi.get[root\cimv2,select Model from Win32_ComputerSystem]', type: string, optional: true, description: Model of the machine.}
  serial_number: {key: 'wmi.get[root\cimv2,select SerialNumber from Win32_BIOS]', type: string, optional: true, description: Serial number.}
  software_version: {key: system.uname, cut: '^Windows \S+ (\S+)', type: string, description: Version of the operating system.}
  agent_version: {key: agent.version, type: string, description: Version of the agent.}
  uptime: {key: system.uptime, type: duration, description: Time since the system started.}
  processes: {key: "proc.num[]", type: int64, description: Number of processes.}
  memory_size: {key: "vm.memory.size[total]", type: int64, unit: B, description: Installed memory.}
  local_time: {key: system.localtime, type: int64, description: "The host's clock, in seconds since 1970."}
tables:
  storage:
    title: Storage
    description: A local file system.
    discovery: vfs.fs.discovery
    index: "{#FSNAME}"
    where: {drive_type: fixed}
    columns:
      name: {macro: "{#FSNAME}", description: Mount point or drive.}
      file_system: {macro: "{#FSTYPE}", description: Type of the file system.}
      size: {key: "vfs.fs.size[{#FSNAME},total]", type: int64, unit: B, description: Size.}
      used: {key: "vfs.fs.size[{#FSNAME},used]", type: int64, unit: B, description: In use.}
      used_percent: {key: "vfs.fs.size[{#FSNAME},pused]", unit: "%", description: Percentage in use.}
      drive_type: {macro: "{#FSDRIVETYPE}", description: Type of the drive.}
  interfaces:
    title: Network interfaces
    description: A network interface.
    discovery: net.if.discovery
    index: "{#IFNAME}"
    unless: {name: ".*(Loopback|Miniport|Filter|QoS Packet Scheduler|Teredo|ISATAP|6to4|IP-HTTPS|Kernel Debug|RAS Async|-0000).*"}
    columns:
      name: {macro: "{#IFNAME}", description: Name.}
      in_rate: {key: "net.if.in[{#IFNAME},bytes]", rate: true, unit: B/s, description: Bytes received per second.}
      out_rate: {key: "net.if.out[{#IFNAME},bytes]", rate: true, unit: B/s, description: Bytes sent per second.}
      in_packet_rate: {key: "net.if.in[{#IFNAME},packets]", rate: true, unit: 1/s, description: Packets received per second.}
      out_packet_rate: {key: "net.if.out[{#IFNAME},packets]", rate: true, unit: 1/s, description: Packets sent per second.}
      in_error_rate: {key: "net.if.in[{#IFNAME},errors]", rate: true, unit: 1/s, description: Inbound errors per second.}
      out_error_rate: {key: "net.if.out[{#IFNAME},errors]", rate: true, unit: 1/s, description: Outbound errors per second.}
  services:
    title: Services
    description: A service that starts with the system.
    discovery: service.discovery
    index: "{#SERVICE.NAME}"
    label: name
    # Triggered services stop by themselves when they have no work, and so do those in unless.
    where: {startup: automatic( delayed)?, triggered: "0|"}
    unless:
      service: '(BITS|CDPSvc|DoSvc|MapsBroker|MMCSS|RemoteRegistry|sppsvc|SysmonLog|TrustedInstaller|UsoSvc|WbioSrvc|wuauserv|brave|dbupdate|edgeupdate|gupdate|clr_optimization_.*|GoogleUpdater.*|OneSyncSvc_.*)'
    columns:
      service: {macro: "{#SERVICE.NAME}", description: Name.}
      name: {macro: "{#SERVICE.DISPLAYNAME}", description: Display name.}
      state: {macro: "{#SERVICE.STATENAME}", description: State.}
      startup: {macro: "{#SERVICE.STARTUPNAME}", informative: true, description: Startup type.}
      triggered: {macro: "{#SERVICE.STARTUPTRIGGER}", type: int64, description: 1 if an event starts it.}
checks:
  cpu: {value: cpu_percent}
  memory: {value: memory_used_percent}
  reboot: {value: uptime, measure: "double(value.getSeconds()) / 60.0", learn: 'value > duration("16m")'}
  host-clock: {value: local_time, measure: "abs(clock_offset(value, 1))", transient: true}
  filesystem: {table: storage, value: used_percent}
  # Below one error in ten seconds the share is 0, because one error is a large share on an idle port.
  port-errors:
    - {table: interfaces, value: in_error_rate, transient: &passing 'vars.name.matches("(?i)vpn|tap-|wintun|wireguard|usb|bluetooth|wi-fi direct|hyper-v virtual ethernet")',
       measure: "value < 0.1 ? 0.0 : 100.0 * value / (value + vars.in_packet_rate)"}
    - {table: interfaces, value: out_error_rate, transient: *passing, measure: "value < 0.1 ? 0.0 : 100.0 * value / (value + vars.out_packet_rate)"}
  windows-service:
    table: services
    value: state
    transient: vars.service.matches("^[A-Za-z]+_[0-9a-f]{4,}$") # one for each user who is signed in
    learn: value == "running"
    ok: running
    critical_when: value == "stopped"
  restart-loop:
    table: services
    value: state
    measure: changes_over(value, "15m", "==", "running")
    warning: 4
    hysteresis: 2
    transient: true
    message: "{device}: the service {label} has started {measure} times in 15 minutes"
layout:
  tables:
    storage: [used_percent, used, size]
  titles: {storage.used_percent: Full}

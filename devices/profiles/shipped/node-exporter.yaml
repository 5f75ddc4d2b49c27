kind: prometheus
title: Linux host (node_exporter)
description: A Linux computer with Prometheus's node_exporter and its default collectors.
options: {keep_series: true}
points:
  name: {metric: node_uname_info, label: nodename, description: Host name.}
  description: {metric: node_os_info, label: pretty_name, optional: true, description: Operating system.}
  model: {metric: node_dmi_info, label: product_name, optional: true, description: Model of the machine.}
  serial_number: {metric: node_dmi_info, label: product_serial, optional: true, description: "Serial number, if the exporter runs as root."}
  software_version: {metric: node_os_info, label: pretty_name, optional: true, description: Operating system and its version.}
  kernel: {metric: node_uname_info, label: release, description: Kernel release.}
  boot_timestamp: {metric: node_boot_time_seconds, type: int64, description: "Start of the system, in seconds since 1970."}
  uptime: {metric: node_time_seconds, compute: value - double(vars.boot_timestamp), type: duration, min: 0, description: Uptime of the operating system.}
  cpu_idle_seconds_rate: {metric: node_cpu_seconds_total, labels: {mode: idle}, sum: true, rate: true, description: Idle CPU time per second; 1 for each idle core.}
  cpu_wait_seconds_rate: {metric: node_cpu_seconds_total, labels: {mode: iowait}, sum: true, rate: true, description: CPU time per second that waits for I/O.}
  cpu_percent:
    metric: node_cpu_seconds_total
    sum: true
    rate: true
    compute: 'value > 0.0 ? dyn(value > vars.cpu_idle_seconds_rate + vars.cpu_wait_seconds_rate ? 100.0 * ((value - vars.cpu_idle_seconds_rate - vars.cpu_wait_seconds_rate) / value) : 0.0) : null'
    unit: "%"
    description: "CPU utilization: the average of all cores, without waiting for I/O."
  cores: {metric: node_cpu_seconds_total, sum: true, rate: true, compute: 'value < 0.5 ? null : dyn(double(int(value + 0.5)))', description: Number of CPU cores.}
  clock_offset: {metric: node_time_seconds, compute: double(int(value) - int(now)), unit: s, description: By how much the host's clock is ahead of the node's.}
  load1: {metric: node_load1, description: Load average over 1 minute.}
  load5: {metric: node_load5, description: Load average over 5 minutes.}
  load15: {metric: node_load15, description: Load average over 15 minutes.}
  memory_total: {metric: node_memory_MemTotal_bytes, type: int64, unit: B, description: Total memory.}
  memory_available: {metric: node_memory_MemAvailable_bytes, type: int64, unit: B, description: Memory that is free or can be reclaimed.}
  memory_used_percent: {metric: node_memory_MemAvailable_bytes, compute: 100.0 * (1.0 - value / double(vars.memory_total)), unit: "%", min: 0, max: 100, description: "Memory in use, without buffers and caches."}
  swap_total: {metric: node_memory_SwapTotal_bytes, type: int64, unit: B, description: Swap space.}
  swap_free: {metric: node_memory_SwapFree_bytes, type: int64, unit: B, description: Swap space that is free.}
  oom_kills: {metric: node_vmstat_oom_kill, optional: true, type: int64, description: Processes killed for lack of memory since the system started.}
  open_files: {metric: node_filefd_allocated, optional: true, type: int64, description: File descriptors in use.}
  max_open_files: {metric: node_filefd_maximum, optional: true, description: The kernel's limit on file descriptors.}
  bond_members: {metric: node_bonding_slaves, sum: true, optional: true, type: int64, description: Number of interfaces in bonds.}
  bond_members_down: {metric: node_bonding_active, sum: true, optional: true, compute: double(vars.bond_members) - value, type: int64, description: Number of those that have no link.}
  temperature: {metric: node_hwmon_temp_celsius, highest: true, optional: true, unit: °C, min: -100, max: 200, description: The highest temperature of any sensor.}
  memory_errors: {metric: node_edac_uncorrectable_errors_total, sum: true, optional: true, type: int64, description: Uncorrectable memory errors since the system started.}
  failed_units: {metric: node_systemd_unit_state, labels: {state: failed}, sum: true, optional: true, type: int64, description: "Number of failed systemd units, with the collector systemd."}
tables:
  storage:
    title: File systems
    description: A mounted file system.
    by: [mountpoint]
    unless: {fstype: 'tmpfs|ramfs|rootfs|devtmpfs|squashfs|erofs|cramfs|iso9660|udf|nsfs|autofs|fuse\.(lxcfs|gvfsd-fuse|portal|snapfuse)'}
    columns:
      name: {metric: node_filesystem_device_error, label: mountpoint, description: Mount point.}
      file_system: {metric: node_filesystem_device_error, label: fstype, description: Type.}
      unreadable: {metric: node_filesystem_device_error, type: bool, description: Whether it hangs or gives an error.}
      size: {metric: node_filesystem_size_bytes, type: int64, unit: B, description: Size.}
      used: {metric: node_filesystem_free_bytes, compute: double(vars.size) - value, type: int64, unit: B, description: In use.}
      used_percent: {metric: node_filesystem_avail_bytes, compute: 100.0 * double(vars.used) / (double(vars.used) + value), unit: "%", description: "Percentage in use, as df shows it."}
      inodes: {metric: node_filesystem_files, type: int64, description: Number of inodes.}
      inodes_percent: {metric: node_filesystem_files_free, compute: 100.0 * (1.0 - value / double(vars.inodes)), unit: "%", min: 0, description: Percentage of inodes in use.}
      read_only: {metric: node_filesystem_readonly, type: bool, description: Whether it cannot be written.}
  interfaces:
    title: Interfaces
    description: A network interface, except the loopback and those of containers.
    by: [device]
    unless: {device: 'lo|(veth|cali|lxc).+'}
    columns:
      name: {metric: node_network_receive_bytes_total, label: device, description: Name.}
      oper_status: {metric: node_network_info, label: operstate, description: "State: up, down, lowerlayerdown, dormant or unknown."}
      admin_status: {metric: node_network_flags, compute: int(value) % 2, values: {0: down, 1: up}, informative: true, description: Whether it is switched on.}
      speed: {metric: node_network_speed_bytes, optional: true, compute: 'value > 0.0 ? dyn(8.0 * value) : null', type: int64, unit: bit/s, description: Speed.}
      in_bytes: {metric: node_network_receive_bytes_total, type: int64, unit: B, description: Bytes received.}
      in_rate: {metric: node_network_receive_bytes_total, rate: true, unit: B/s, description: Bytes received per second.}
      in_utilization: {metric: node_network_receive_bytes_total, rate: true, compute: 800.0 * value / double(vars.speed), unit: "%", description: Traffic received in percent of the speed.}
      in_packet_rate: {metric: node_network_receive_packets_total, rate: true, unit: 1/s, description: Packets received per second.}
      in_discard_rate: {metric: node_network_receive_drop_total, rate: true, unit: 1/s, description: Packets dropped per second in this direction.}
      in_error_rate: {metric: node_network_receive_errs_total, rate: true, unit: 1/s, description: Errors per second in this direction.}
      in_error_percent:
        metric: node_network_receive_errs_total
        rate: true
        compute: 'value < 0.1 ? 0.0 : 100.0 * (value / (value + vars.in_packet_rate))'
        unit: "%"
        description: Share of packets with errors in this direction; 0 below one error in ten seconds.
      out_bytes: {metric: node_network_transmit_bytes_total, type: int64, unit: B, description: Bytes sent.}
      out_rate: {metric: node_network_transmit_bytes_total, rate: true, unit: B/s, description: Bytes sent per second.}
      out_utilization: {metric: node_network_transmit_bytes_total, rate: true, compute: 800.0 * value / double(vars.speed), unit: "%", description: Traffic sent in percent of the speed.}
      out_packet_rate: {metric: node_network_transmit_packets_total, rate: true, unit: 1/s, description: Packets sent per second.}
      out_discard_rate: {metric: node_network_transmit_drop_total, rate: true, unit: 1/s, description: Packets dropped per second in this direction.}
      out_error_rate: {metric: node_network_transmit_errs_total, rate: true, unit: 1/s, description: Errors per second in this direction.}
      out_error_percent:
        metric: node_network_transmit_errs_total
        rate: true
        compute: 'value < 0.1 ? 0.0 : 100.0 * (value / (value + vars.out_packet_rate))'
        unit: "%"
        description: Share of packets with errors in this direction; 0 below one error in ten seconds.
  disks_io:
    title: Disk traffic
    description: A block device.
    by: [device]
    columns:
      read_rate: {metric: node_disk_read_bytes_total, rate: true, unit: B/s, description: Bytes read per second.}
      write_rate: {metric: node_disk_written_bytes_total, rate: true, unit: B/s, description: Bytes written per second.}
      busy_percent: {metric: node_disk_io_time_seconds_total, rate: true, scale: 100, unit: "%", description: Share of the time with requests in progress.}
      queue: {metric: node_disk_io_time_weighted_seconds_total, rate: true, optional: true, description: Average number of requests that wait or are in progress.}
      name: {metric: node_disk_read_bytes_total, label: device, description: Name.}
  temperatures:
    title: Temperatures
    description: A temperature sensor.
    by: [chip, sensor]
    columns:
      temperature: {metric: node_hwmon_temp_celsius, unit: °C, description: Temperature.}
  arrays:
    title: Software RAID
    description: An md array.
    by: [device]
    columns:
      required: {metric: node_md_disks_required, type: int64, description: Number of disks of the complete array.}
      missing: {metric: node_md_disks, labels: {state: active}, compute: double(vars.required) - value, type: int64, description: Number of those that are not active.}
      failed: {metric: node_md_disks, labels: {state: failed}, optional: true, type: int64, description: "Number of failed disks, including those that a spare has replaced."}
      activity: {metric: node_md_state, label: state, active: true, optional: true, description: "State: active, check, resync, recovering or inactive."}
  pools:
    title: ZFS pools
    description: A ZFS pool.
    by: [zpool]
    columns:
      health: {metric: node_zfs_zpool_state, label: state, active: true, description: "State, such as online, degraded or faulted."}
  systemd_units:
    title: Failed or restarting systemd units
    description: A systemd unit that has failed, restarted or been starting within the last hour, with the collector systemd.
    by: [name]
    shown_when: 'vars.state == "failed" || vars.state == "activating" && vars.type != null && vars.type != "oneshot" || vars.restart_rate != null && vars.restart_rate > 0.0'
    columns:
      state: {metric: node_systemd_unit_state, label: state, active: true, description: "Its active state, such as failed, active or inactive."}
      type: {metric: node_systemd_unit_state, labels: {state: active}, label: type, optional: true, description: "Type of a service, such as simple or oneshot."}
      restarts: {metric: node_systemd_service_restart_total, optional: true, type: int64, description: "Automatic restarts, with --collector.systemd.enable-restarts-metrics."}
      restart_rate: {metric: node_systemd_service_restart_total, optional: true, rate: true, unit: 1/s, description: Automatic restarts per second.}
  collectors:
    title: Collectors
    description: A collector of the exporter on which checks depend.
    by: [collector]
    where: {collector: cpu|edac|filesystem|hwmon|mdadm|meminfo|netclass|netdev|stat|systemd|time|zfs}
    columns:
      name: {metric: node_scrape_collector_success, label: collector, description: Name.}
      success: {metric: node_scrape_collector_success, type: bool, description: Whether it gave data in the last scrape.}
checks:
  cpu: {value: cpu_percent}
  memory: {value: memory_used_percent}
  out-of-memory: {value: oom_kills, transient: true}
  load-per-core: {value: load5, measure: 'divide(value, vars.cores)', depends_on: [cpu], transient: true}
  file-descriptors: {value: open_files, measure: '100.0 * divide(value, vars.max_open_files)', transient: true}
  host-clock: {value: clock_offset, measure: abs(value), transient: true}
  # Mapped devices and arrays repeat the queues of their disks.
  disk-queue: {table: disks_io, value: queue, where: '!vars.name.matches("^(dm-|md|loop|zram|sr)")', transient: true}
  redundancy: {value: bond_members_down, warning: 1, depends_on: [port-down], transient: true, message: "{device}: redundancy is lost: {value} of the members of its bonds have no link"}
  reboot: {value: uptime, measure: double(value.getSeconds()) / 60.0, learn: value > duration("16m")}
  temperature: {table: temperatures, value: temperature, warning: 85, critical: 95, where: value < 125}
  raid:
    - {table: arrays, value: missing, critical: 1, message: "{device}: RAID fault: {label} lacks {value} of its disks"}
    - {table: arrays, value: failed, unless: has(vars.missing) && vars.missing > 0, warning: 1, message: "{device}: RAID fault: {label} has {value} failed disks"}
    # The container of a firmware RAID is always inactive.
    - {table: arrays, value: activity, unless: has(vars.missing) && vars.missing > 0, learn: value != "inactive", ok: active|check|resync, critical_when: value == "inactive"}
    - {table: pools, value: health, ok: online, critical_when: 'value in ["degraded", "faulted", "removed", "suspended", "unavail"]'}
  hardware: {value: memory_errors, critical: 1, message: "{device}: the memory had {value} uncorrectable errors"}
  # Some collectors also report a failure where the host has nothing for them to read.
  exporter-collector: {table: collectors, value: success, warning_when: value == false, learn: 'value == true || !(vars.name in ["edac", "hwmon", "mdadm", "zfs"])'}
  systemd-unit: {table: systemd_units, value: state, ok: active|inactive|activating|deactivating|reloading|refreshing, critical_when: value == "failed", transient: true}
  # A oneshot unit is activating for as long as its job runs. The second window ends a burst that is over.
  restart-loop:
    table: systemd_units
    value: state
    where: '!(vars.type in [null, "oneshot"])'
    unless: value == "failed"
    warning_when: >-
      count_over(value, 12, "==", "activating") >= 4 ||
      vars.restarts != null && vars.restarts - ago(vars.restarts, "5m") >= 3 && vars.restarts > ago(vars.restarts, "2m")
    critical_when: count_over(value, 12, "==", "activating") >= 10
    transient: true
  filesystem:
    - table: storage
      value: used_percent
      where: &local '!vars.file_system.matches("^(nfs|cifs|smb|ceph|9p|virtiofs|fuse[.])")'
      unless: &unusable vars.unreadable == true || has(vars.read_only) && vars.read_only == true
      transient: &passing >-
        vars.name.matches(r"^/efi$|^/(media|Volumes|run|snap|var/snap|tmp|var/tmp)/|/(docker|containerd|containers|kubelet|rancher|lxc|lxcfs|lxd|incus|machines|schroot|iocage|ix-applications|\.ix-apps|\.zfs/snapshot|\.?gvfs|@docker|container-station[^/]*|external|volumeUSB\d*)/|/(sub|base)vol-\d+-")
    - {table: storage, value: inodes_percent, where: *local, unless: *unusable, transient: *passing, message: "{device}: the file system {label} has {measure} % of its inodes in use"}
    - {table: storage, value: read_only, where: *local, unless: vars.unreadable == true, transient: *passing, learn: value == false, critical_when: value == true,
       message: "{device}: the file system {label} has become read-only", description: "Linux makes a file system read-only after an error. See the kernel's log, or accept the new state."}
    # Network file systems are often mounted on demand.
    - {table: storage, value: unreadable, transient: true, learn: value == false, warning_when: value == true,
       message: "{device}: the file system {label} cannot be read", description: "The file system hangs or gives errors. Check its disk or its server."}
  port-down:
    table: interfaces
    value: oper_status
    where: &physical '!has(vars.name) || !vars.name.matches("^(docker|podman|lxdbr|incusbr|kube-|br|virbr|vmbr|cni|flannel|tun|tap|wg|bond|team|vlan|vxlan)|[.]")'
    unless: has(vars.admin_status) && vars.admin_status == "down"
    transient: &guests has(vars.name) && vars.name.matches("^(veth|vnet|macvtap|vif|tap|tun|wg|ovpn|ppp|usb|enx|wwan|fw(br|ln|pr)|docker|br-|virbr|lx[cd]|incus|cali|cni|flannel|cilium|kube-|eni|gke|azv|podman|tailscale|zt)")
    learn: value == "up"
    ok: up|dormant
  port-utilization:
    table: interfaces
    value: in_utilization
    where: *physical
    transient: true # there is no speed while the link is down; port-errors reports a lost port
    measure: 'has(vars.out_utilization) && vars.out_utilization != null && vars.out_utilization > value ? vars.out_utilization : value'
  port-speed: {table: interfaces, value: speed, where: *physical, unless: vars.oper_status != "up", measure: double(value) / 1e6, transient: true}
  port-errors:
    table: interfaces
    value: in_error_percent
    where: *physical
    transient: *guests
    measure: 'has(vars.out_error_percent) && vars.out_error_percent != null && vars.out_error_percent > value ? vars.out_error_percent : value'
layout:
  tiles: [load5]
  groups:
    System: [kernel, load1, load5, load15, cores, open_files, max_open_files, clock_offset, failed_units, bond_members, bond_members_down]
    Memory: [memory_total, memory_available, swap_total, swap_free, oom_kills]
  tables:
    storage: [used_percent, used, size, inodes_percent]
    disks_io: [read_rate, write_rate, busy_percent, queue]
    temperatures: [temperature]
    arrays: [activity, required, missing, failed]
    pools: [health]
    systemd_units: [state, restarts]
    collectors: [success]
  titles: {load1: "Load, 1 min", load5: "Load, 5 min", load15: "Load, 15 min", storage.used_percent: Full, storage.inodes_percent: Inodes used}

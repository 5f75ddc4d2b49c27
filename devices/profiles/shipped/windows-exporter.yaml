kind: prometheus
title: Windows computer (windows_exporter)
description: A Windows computer with windows_exporter and its default collectors.
options: {keep_series: true}
points:
  name: {metric: windows_os_hostname, formerly: [windows_cs_hostname], label: hostname, description: Host name.}
  description: {metric: windows_os_info, label: product, description: Operating system.}
  software_version: {metric: windows_os_info, label: version, optional: true, description: Version of the operating system.}
  uptime:
    metric: windows_system_boot_time_timestamp
    formerly: [windows_system_boot_time_timestamp_seconds, windows_system_system_up_time]
    compute: double(int(now)) - value
    type: duration
    min: 0
    description: Uptime of the operating system, by the node's clock.
  # The modes dpc and interrupt are part of privileged.
  cpu_user_seconds_rate: {metric: windows_cpu_time_total, labels: {mode: user}, sum: true, rate: true, description: CPU time in user mode per second; 1 for each fully busy core.}
  cpu_system_seconds_rate: {metric: windows_cpu_time_total, labels: {mode: privileged}, sum: true, rate: true, description: CPU time in the kernel per second.}
  cpu_percent:
    metric: windows_cpu_time_total
    labels: {mode: idle}
    sum: true
    rate: true
    compute: 100.0 * (1.0 - value / (value + vars.cpu_user_seconds_rate + vars.cpu_system_seconds_rate))
    unit: "%"
    description: "CPU utilization: the average of all cores."
  clock_offset:
    metric: windows_time_current_timestamp_seconds
    formerly: [windows_os_time]
    optional: true
    compute: double(int(value) - int(now))
    unit: s
    description: By how much the host's clock is ahead of the node's, with the collector time.
  processes: {metric: windows_system_processes, formerly: [windows_os_processes], type: int64, description: Number of processes.}
  memory_total: {metric: windows_memory_physical_total_bytes, formerly: [windows_cs_physical_memory_bytes], type: int64, unit: B, description: Total memory.}
  memory_available: {metric: windows_memory_available_bytes, formerly: [windows_os_physical_memory_free_bytes], type: int64, unit: B, description: Memory that is free or can be reclaimed.}
  memory_used_percent:
    metric: windows_memory_available_bytes
    formerly: [windows_os_physical_memory_free_bytes]
    compute: 100.0 * (1.0 - value / double(vars.memory_total))
    unit: "%"
    min: 0
    max: 100
    description: Memory in use, without caches.
tables:
  storage:
    title: Volumes
    description: A volume with a drive letter or a mount point.
    by: [volume]
    unless: {volume: 'HarddiskVolume\d+|_Total'}
    columns:
      name: {metric: windows_logical_disk_size_bytes, label: volume, description: Drive letter or mount point.}
      drive_type: {metric: windows_logical_disk_info, label: type, highest: true, optional: true, description: "Type of the drive, such as fixed or removable."}
      size: {metric: windows_logical_disk_size_bytes, type: int64, unit: B, description: Size.}
      used: {metric: windows_logical_disk_free_bytes, compute: double(vars.size) - value, type: int64, unit: B, description: In use.}
      used_percent: {metric: windows_logical_disk_size_bytes, compute: 100.0 * double(vars.used) / value, unit: "%", description: Percentage in use.}
      read_rate: {metric: windows_logical_disk_read_bytes_total, rate: true, unit: B/s, description: Bytes read per second.}
      write_rate: {metric: windows_logical_disk_write_bytes_total, rate: true, unit: B/s, description: Bytes written per second.}
      queue: {metric: windows_logical_disk_requests_queued, optional: true, description: Number of requests that wait or are in progress.}
  interfaces:
    title: Interfaces
    description: A network interface.
    by: [nic]
    replace: {/: _, '#': _, '\': _} # as Windows does in the names of its counters, but not in those of its adapters
    unless: {nic: '(?i).*(isatap|teredo|loopback).*'}
    columns:
      name: {metric: windows_net_bytes_received_total, label: nic, description: Name.}
      oper_status: {metric: windows_net_nic_operation_status, label: status, active: true, optional: true, description: "State, such as up or down."}
      link: {metric: windows_net_current_bandwidth_bytes, optional: true, compute: 'value > 0.0 ? 1.0 : 0.0', values: {0: down, 1: up}, description: Whether it has a speed.}
      speed: {metric: windows_net_current_bandwidth_bytes, optional: true, compute: 'value > 0.0 ? dyn(8.0 * value) : null', type: int64, unit: bit/s, description: Speed.}
      in_bytes: {metric: windows_net_bytes_received_total, type: int64, unit: B, description: Bytes received.}
      in_rate: {metric: windows_net_bytes_received_total, rate: true, unit: B/s, description: Bytes received per second.}
      in_utilization: {metric: windows_net_bytes_received_total, rate: true, compute: 800.0 * value / double(vars.speed), unit: "%", description: Traffic received in percent of the speed.}
      in_packet_rate: {metric: windows_net_packets_received_total, rate: true, unit: 1/s, description: Packets received per second.}
      in_discard_rate: {metric: windows_net_packets_received_discarded_total, rate: true, unit: 1/s, description: Packets dropped per second in this direction.}
      in_error_rate: {metric: windows_net_packets_received_errors_total, rate: true, unit: 1/s, description: Errors per second in this direction.}
      in_error_percent:
        metric: windows_net_packets_received_errors_total
        rate: true
        compute: 'value < 0.1 ? 0.0 : 100.0 * (value / (value + vars.in_packet_rate))'
        unit: "%"
        description: Share of packets with errors in this direction; 0 below one error in ten seconds.
      out_bytes: {metric: windows_net_bytes_sent_total, type: int64, unit: B, description: Bytes sent.}
      out_rate: {metric: windows_net_bytes_sent_total, rate: true, unit: B/s, description: Bytes sent per second.}
      out_utilization: {metric: windows_net_bytes_sent_total, rate: true, compute: 800.0 * value / double(vars.speed), unit: "%", description: Traffic sent in percent of the speed.}
      out_packet_rate: {metric: windows_net_packets_sent_total, rate: true, unit: 1/s, description: Packets sent per second.}
      out_discard_rate: {metric: windows_net_packets_outbound_discarded_total, rate: true, unit: 1/s, description: Packets dropped per second in this direction.}
      out_error_rate: {metric: windows_net_packets_outbound_errors_total, rate: true, unit: 1/s, description: Errors per second in this direction.}
      out_error_percent:
        metric: windows_net_packets_outbound_errors_total
        rate: true
        compute: 'value < 0.1 ? 0.0 : 100.0 * (value / (value + vars.out_packet_rate))'
        unit: "%"
        description: Share of packets with errors in this direction; 0 below one error in ten seconds.
  services:
    title: Services
    description: A service of a server role. Many others start and stop on demand.
    by: [service]
    formerly: {service: name} # before 0.32
    where: {service: '(?i)NTDS|ADWS|CertSvc|adfssrv|DHCPServer|DNS|Dfs|DFSR|Kdc|Netlogon|LanmanServer|Spooler|ClusSvc|vmms|IAS|W3SVC|MSSQLSERVER|MSSQL\$.+|SQLSERVERAGENT|MSExchange(IS|Transport)'}
    columns:
      state: {metric: windows_service_state, label: state, active: true, description: "State, such as running or stopped."}
      start_mode: {metric: windows_service_start_mode, label: start_mode, active: true, informative: true, description: "When it starts: auto, manual or disabled."}
      process_started: {metric: windows_service_process, optional: true, type: int64, description: "Start of its process, in seconds since 1970."}
  collectors:
    title: Collectors
    description: A collector of the exporter on which checks depend.
    by: [collector]
    where: {collector: cpu|cs|logical_disk|memory|net|os|service|system}
    columns:
      success: {metric: windows_exporter_collector_success, type: bool, description: Whether it gave data in the last scrape.}
checks:
  cpu: {value: cpu_percent}
  memory: {value: memory_used_percent}
  host-clock: {value: clock_offset, measure: abs(value), transient: true}
  disk-queue: {table: storage, value: queue, transient: true}
  reboot: {value: uptime, measure: double(value.getSeconds()) / 60.0, learn: value > duration("16m")}
  exporter-collector: {table: collectors, value: success, warning_when: value == false}
  filesystem: {table: storage, value: used_percent, transient: 'has(vars.drive_type) && vars.drive_type in ["removable", "cdrom", "remote", "ramdisk"]'}
  windows-service: {table: services, value: state, where: vars.start_mode == "auto", ok: running, critical_when: value == "stopped"}
  # The start of the process also shows the restarts between two scrapes.
  restart-loop:
    table: services
    value: state
    where: vars.start_mode == "auto"
    measure: >-
      changes_over(vars.process_started, "15m") > changes_over(value, "15m", "==", "running") ?
      changes_over(vars.process_started, "15m") : changes_over(value, "15m", "==", "running")
    warning: 4
    hysteresis: 2
    transient: true
    message: "{device}: the service {label} has started {measure} times in 15 minutes"
  port-down:
    - table: interfaces
      value: oper_status
      transient: &passing has(vars.name) && vars.name.matches("(?i)vpn|tap-|wintun|wireguard|usb|bluetooth|wi-fi direct|hyper-v virtual ethernet")
      learn: value == "up"
      ok: up|dormant
    # The exporter has no state for an adapter without IP, such as a member of a team or the uplink of a virtual switch.
    - {table: interfaces, value: link, unless: vars.oper_status != null, transient: true, learn: value == "up", ok: up}
  # The speeds of radios, teams and virtual adapters vary.
  port-speed:
    table: interfaces
    value: speed
    where: '!vars.name.matches("(?i)wi-?fi|wireless|802\\.11|bluetooth|multiplexor|team|virtual|hyper-v|vpn|tap-|wintun|wireguard")'
    unless: '!(vars.oper_status in [null, "up"])'
    measure: double(value) / 1e6
    transient: true
  port-utilization:
    table: interfaces
    value: in_utilization
    transient: true # there is no speed while the link is down; port-errors reports a lost port
    measure: 'has(vars.out_utilization) && vars.out_utilization != null && vars.out_utilization > value ? vars.out_utilization : value'
  port-errors:
    table: interfaces
    value: in_error_percent
    transient: *passing
    measure: 'has(vars.out_error_percent) && vars.out_error_percent != null && vars.out_error_percent > value ? vars.out_error_percent : value'
layout:
  groups:
    System: [processes, clock_offset]
    Memory: [memory_total, memory_available]
  tables:
    storage: [used_percent, used, size]
    services: [state, start_mode]
    collectors: [success]
  titles: {storage.used_percent: Full}

# Each department runs its own node. The operations centre joins them, finds problems that span
# departments, and passes a read-only view on for analytics. See docs/networks/digital-enterprise.md.
network: digital-enterprise
nodes:
  analytics:
    contexts:
      /reports/departments: {kind: table, label: Devices by department, paths: /enterprise/*/devices/*, variables: state, group_by: "node,state"}
      /reports/availability: {kind: availability-report, label: Availability of devices, period: this-month}
  operations:
    rules:
      same-room:
        when: name == "fault" && path.below("/departments")
        by: source
        distinct: path
        count: 2
        window: 15m
        severity: critical
        log: alert
        message: "several faults in {source}: {distinct}"
  it:
    devices:
      /devices/storage: {kind: simulator, points: 8}
      /devices/switch: {kind: simulator, points: 8}
  facilities:
    devices:
      /devices/cooling: {kind: simulator, points: 8, mode: sine}
  production:
    devices:
      /devices/press: {kind: simulator, points: 8}
links:
  - {provider: it, consumer: operations, dials: provider, export: {right: operate}, mount: /departments/it}
  - {provider: facilities, consumer: operations, dials: provider, export: {right: operate}, mount: /departments/facilities}
  # Machines are controlled on the shop floor only.
  - {provider: production, consumer: operations, dials: provider, export: {right: view}, mount: /departments/production}
  - {provider: operations, consumer: analytics, dials: consumer, export: {root: /departments, right: view}, mount: /enterprise}
users:
  operations:
    technician: [{pattern: "/departments/facilities/**", right: operate}]

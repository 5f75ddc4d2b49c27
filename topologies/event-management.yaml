# Three storage nodes share the topic "logs" of a Kafka broker that you run at 127.0.0.1:9092. Two sites store their own syslog
# and traps, and work without it. The centre copies warnings and above, correlates across sites, and searches the rest where it is.
network: event-management
nodes:
  centre:
    rules:
      guesses-everywhere:
        when: name == "incident" && path.below("/sites") && has(fields.address)
        by: address
        distinct: path
        count: 2
        window: 1h
        severity: critical
        log: alert
        message: "{address} guesses passwords at several sites, {count} times so far: {distinct}"
    searches:
      last-night: {severity: error, since: 12h}
  store-1: &store
    devices:
      /devices/logs: {kind: kafka, address: "127.0.0.1:9092", tls: false, topic: logs}
  store-2: *store
  store-3: *store
  events-north:
    devices:
      /devices/syslog: {kind: syslog, udp: "127.0.0.1:15140", tcp: "127.0.0.1:15140"}
      /devices/traps: {kind: snmptrap, listen: "127.0.0.1:11620", communities: public}
    rules: &rules
      guesses:
        when: message.contains("Failed password")
        pattern: from (?P<address>[0-9a-f.:]+) port
        by: address
        count: 5
        window: 5m
        message: "{count} wrong passwords from {address} within {window}"
  events-south:
    devices:
      /devices/syslog: {kind: syslog, udp: "127.0.0.1:15141", tcp: "127.0.0.1:15141"}
    rules: *rules
  probe-n1: &probe
    devices:
      /devices/local: {kind: host, poll_interval: 1s}
      /devices/sim: {kind: simulator, points: 20}
  probe-n2: *probe
  probe-s1: *probe
links:
  - {provider: store-1, consumer: centre, dials: provider, export: {paths: ["/**"], right: configure}, mount: /storage/store-1, events: warning}
  - {provider: store-2, consumer: centre, dials: provider, export: {paths: ["/**"], right: configure}, mount: /storage/store-2, events: warning}
  - {provider: store-3, consumer: centre, dials: provider, export: {paths: ["/**"], right: configure}, mount: /storage/store-3, events: warning}
  - {provider: probe-n1, consumer: events-north, dials: provider, export: {paths: ["/**"], right: configure}, mount: /probes/n1, events: debug}
  - {provider: probe-n2, consumer: events-north, dials: provider, export: {paths: ["/**"], right: configure}, mount: /probes/n2, events: debug}
  - {provider: probe-s1, consumer: events-south, dials: provider, export: {paths: ["/**"], right: configure}, mount: /probes/s1, events: debug}
  - {provider: events-north, consumer: centre, dials: provider, export: {paths: ["/**"], right: configure}, mount: /sites/north, events: warning}
  - {provider: events-south, consumer: centre, dials: provider, export: {paths: ["/**"], right: configure}, mount: /sites/south, events: warning}

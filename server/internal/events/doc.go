// Package events groups the modules that parse, record, search and correlate events. It has no
// code. Each module imports only those before it, and earlier groups. The first three know nothing of
// a node, and import no module:
//
//   - ingest: Parses the events that senders post, as lines, JSON or OTLP.
//   - processing: The engine of event processors, which change events before they are stored.
//   - rules: The engine of correlation rules.
//   - eventrecorder: Appending to the event logs, retention, compaction, quarantine and the node's
//     own events.
//   - search: Searches and counts of events, locally and through mounts.
//   - correlation: Runs event processors and rules, as contexts of the tree.
//   - failovergaps: Marks the gap that a failover, a restart or a crash leaves in syslog messages, traps and flows.
package events

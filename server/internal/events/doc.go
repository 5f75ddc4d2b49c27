// Package events groups the modules that store, search and correlate events. It has no code. Each
// module imports only those before it, and earlier groups:
//
//   - eventrecorder: Appending to the event logs, retention, compaction, quarantine and the node's
//     own events.
//   - search: Searches and counts of events, locally and through mounts.
//   - correlation: Event processors and rules.
//   - failovergaps: Marks the gap that a failover leaves in syslog messages, traps and flows.
package events

// Package eventlog owns the event logs of a running node: appending, retention, quarantine,
// indexing and the node's own events. It does not own their files (store) or searches (search).
package eventlog

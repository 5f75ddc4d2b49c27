// Package eventrecorder owns the event logs of a running node: appending, retention, quarantine,
// indexing and the node's own events. It does not own their files (store/eventlog) or searches
// (search).
package eventrecorder

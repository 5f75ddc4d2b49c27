// Package dialect knows how other programs write their logs: time zone abbreviations, the order of
// day and month, character encodings and terminal colours. The log file and syslog drivers and the
// HTTP event receiver share it, so that the same text means the same everywhere. It does not parse
// lines and has nothing to do with the node's own log.
package dialect

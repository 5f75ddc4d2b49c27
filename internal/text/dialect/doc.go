// Package dialect knows how other programs write their times and logs: the parts of a timestamp, time
// zone abbreviations, the order of day and month, and terminal colours. Drivers, the HTTP event receiver
// and the history import share it, so that the same text means the same everywhere. It does not parse
// lines and has nothing to do with the node's own log.
package dialect

// Package rules correlates events. It detects that something happens often, at many places, after
// something else, or not at all. Each result is a finding, which is itself an event.
//
// It owns rule definitions and their state. It does no I/O and reads no clock: the same events in
// the same order give the same findings, so the caller can stop anywhere and resume by replaying.
package rules

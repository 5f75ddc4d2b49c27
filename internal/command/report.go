// Package command verifies that equipment has carried out a command. A driver writes once, and says
// how to read the result back. This package polls that read-back and names the outcome. It never
// writes.
//
// The driver's report is passed through the context, because the published driver interface returns
// only an error. A command that fails has that error, and no outcome here.
package command

import (
	"strings"
)

// Outcome is the result of a command that was sent without an error.
type Outcome string

// The outcomes. Their names are part of the API.
const (
	Confirmed   Outcome = "confirmed"    // the device shows the value
	Sent        Outcome = "sent"         // nothing can show it, or nothing has yet
	NotFollowed Outcome = "not-followed" // the device shows something else
	Unknown     Outcome = "unknown"      // the device should show it, but could not be read
)

// Report describes a command's outcome. It is zero for a request that is not a command.
type Report struct {
	Outcome     Outcome  `json:"outcome"`
	Provisional bool     `json:"provisional,omitempty"` // the caller did not wait, and the outcome may still change
	Found       string   `json:"found,omitempty"`       // the value that the device shows
	Reason      string   `json:"reason,omitempty"`      // the likely cause, unless it is confirmed
	Replaced    string   `json:"replaced,omitempty"`    // the value that it replaced, and who had written that
	Restores    string   `json:"restores,omitempty"`    // what happens when a timed override ends
	Warnings    []string `json:"warnings,omitempty"`
}

// Wire is a report as links and the API carry it.
type Wire interface {
	GetOutcome() string
	GetProvisional() bool
	GetFound() string
	GetReason() string
	GetReplaced() string
	GetRestores() string
	GetWarnings() []string
}

// ReportOf decodes a report. It is zero for a nil message.
func ReportOf(w Wire) Report {
	return Report{
		Outcome: Outcome(w.GetOutcome()), Provisional: w.GetProvisional(), Found: w.GetFound(), Reason: w.GetReason(),
		Replaced: w.GetReplaced(), Restores: w.GetRestores(), Warnings: w.GetWarnings(),
	}
}

// String says the outcome and its details in one line.
func (r Report) String() string {
	text := strings.ReplaceAll(string(r.Outcome), "-", " ")
	if r.Provisional && r.Outcome != Sent {
		text += " so far"
	}
	if details := r.Details(); len(details) > 0 {
		text += ": " + strings.Join(details, "; ")
	}
	return text
}

// Details returns the value found and the reason, as far as they are known.
func (r Report) Details() (details []string) {
	if r.Found != "" {
		details = append(details, "the device shows "+r.Found)
	}
	if r.Reason != "" {
		details = append(details, r.Reason)
	}
	return details
}

// Notes returns what the command replaced, what will return, and the warnings.
func (r Report) Notes() (notes []string) {
	if r.Replaced != "" {
		notes = append(notes, "replaced: "+r.Replaced)
	}
	if r.Restores != "" {
		notes = append(notes, "at its end: "+r.Restores)
	}
	for _, warning := range r.Warnings {
		notes = append(notes, "warning: "+warning)
	}
	return notes
}

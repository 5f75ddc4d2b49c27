package rest

import "banyan/proto/modelv1"

// Confirmation is the parameter of the operations that can command equipment.
type Confirmation struct {
	Confirm bool `query:"confirm" doc:"Wait until the device shows a command's effect, or its time is up. The status is 200 whether or not it has followed: read command.outcome."`
}

// CommandReport describes the outcome of a command to equipment.
type CommandReport struct {
	Outcome     string   `json:"outcome" enum:"confirmed,sent,not-followed,unknown" doc:"Whether the device shows the value. Sent means that nothing can show it, or nothing has yet."`
	Provisional bool     `json:"provisional,omitempty" doc:"The request did not wait, and the device may still follow."`
	Found       string   `json:"found,omitempty" doc:"The value that the device shows."`
	Reason      string   `json:"reason,omitempty" doc:"The likely cause, unless it is confirmed."`
	Replaced    string   `json:"replaced,omitempty" doc:"The value that it overwrote at its priority."`
	Restores    string   `json:"restores,omitempty" doc:"What happens when a timed override ends."`
	Warnings    []string `json:"warnings,omitempty" nullable:"false" doc:"What is risky about it, such as a value outside the device's limits."`
}

func commandOf(r *modelv1.CommandReport) *CommandReport {
	if r == nil {
		return nil
	}
	return &CommandReport{
		Outcome: r.GetOutcome(), Provisional: r.GetProvisional(), Found: r.GetFound(), Reason: r.GetReason(),
		Replaced: r.GetReplaced(), Restores: r.GetRestores(), Warnings: r.GetWarnings(),
	}
}

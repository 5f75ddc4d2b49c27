package cli

import (
	"banyan/internal/command"
	"banyan/model"

	"github.com/spf13/cobra"
)

// RegisterConfirm adds --confirm to a command that can operate equipment.
func (f *QueueFlags) RegisterConfirm(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&f.Confirm, "confirm", false, "wait until the device shows the effect, and fail if it does not")
}

// ReportCommand prints the outcome of a command to equipment. It writes to standard error, because
// programs read the results on standard output. With confirm, it returns the outcome's exit code.
func (c *Invocation) ReportCommand(wire command.Wire, confirm bool) error {
	report := command.ReportOf(wire)
	switch {
	case report.Outcome == "" && confirm:
		return &model.Error{
			Kind: model.KindUnknownFate, Detail: "the request has run, but nothing has confirmed it",
			Remedy: "--confirm needs a command to equipment",
		}
	case report.Outcome == "":
		return nil
	}

	if !c.JSON {
		line := report.String()
		if report.Provisional {
			line += " (--confirm waits for the device)"
		}
		for _, line := range append([]string{line}, report.Notes()...) {
			c.Note("%s", Clean(line))
		}
	}

	switch {
	case confirm && report.Outcome == command.NotFollowed:
		return EndedWith{Code: ExitFailed}
	case confirm && report.Outcome == command.Unknown:
		return EndedWith{Code: ExitUnavailable}
	}
	return nil
}

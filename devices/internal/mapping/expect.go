package mapping

import (
	"context"

	"banyan/devices/profiles"
	"banyan/internal/command"
	"banyan/model"
)

// Expect is command.Expect for a value that was written to a profile's point, which may be slow or
// a pulse.
func Expect(ctx context.Context, p *profiles.Point, value model.Value, check command.Check) {
	if p.IsPulse(value) {
		command.Unverifiable(ctx, "the profile marks it as a pulse, which the device does not show")
		return
	}
	if p.ConfirmWithin > 0 {
		check.Within = p.ConfirmWithin
	}
	command.Expect(ctx, check)
}

// Observe evaluates a point that was read back after a command. A reading that is not good confirms nothing.
func Observe(matches bool, before, found model.Value, quality model.Quality) command.Observation {
	outOfRange := quality.Reason == model.ReasonRange && !matches // it still shows that the command had no effect
	if found.IsNone() || quality.Level != model.Good && !outOfRange {
		return command.Observation{Reason: "the point reads back as " + quality.String()}
	}
	return command.Compare(matches, before, found)
}

// NotRead is the observation of a point that could not be read back.
func NotRead(err error) command.Observation {
	return command.Observation{Reason: "it could not be read back: " + err.Error()}
}

package endpoint

import (
	"slices"

	"banyan/model"
	"banyan/server/internal/alerting/alerts/lifecycle"
)

// takesStage asks the owner's schema, since a release refuses a parameter that it does not know.
// Acknowledging has it since 0.3.0, and shelving since the release after that.
func takesStage(s *model.Schema, action string) bool {
	i := s.FunctionIndex(action)
	return i >= 0 && slices.ContainsFunc(s.Functions[i].Parameters, func(f model.Field) bool { return f.Name == lifecycle.ParameterStage })
}

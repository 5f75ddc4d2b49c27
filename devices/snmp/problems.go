package snmp

import (
	"fmt"
	"slices"
	"strings"

	"banyan/internal/text/clip"
)

// Limits of the variable problems.
const (
	maxProblems     = 8
	maxProblemBytes = 200
)

func joinProblems(all []string) string {
	shown := slices.Clone(all[:min(len(all), maxProblems)])
	for i, text := range shown {
		if len(text) > maxProblemBytes {
			shown[i] = clip.Prefix(text, maxProblemBytes) + "..."
		}
	}
	if more := len(all) - len(shown); more > 0 {
		shown = append(shown, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(shown, "; ")
}

// pointProblems lists the profiles that were left out and the points that could not be read.
func (d *device) pointProblems(p *plan) []string {
	problems := slices.Clone(p.problems)
	if !slices.ContainsFunc(d.answers, reading.present) {
		problems = append(problems, "the device shows none of the system objects; check the view of the community or user")
	}
	for i := range p.points {
		if r, _ := p.points[i].firstUseful(d.answersFor(&p.points[i])); r.form == broken {
			problems = append(problems, p.points[i].declared.Name+": "+r.cause())
		}
	}
	return problems
}

package preset

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"banyan/server/internal/core/jsonapi"
)

// maxTransitions is how many steps one change of status may take.
const maxTransitions = 5

type jiraTransition struct {
	ID     string
	To     jiraItem
	Fields struct{ Resolution jiraField }
}

// statuses returns the statuses of the issue type's workflow, or none if the desk does not list them.
func (j jira) statuses(ctx context.Context) ([]jiraItem, error) {
	issueType, err := j.issueType(ctx)
	var workflows []struct {
		ID       string
		Statuses []jiraItem
	}
	if err == nil {
		err = j.API.Get(ctx, j.projectPath()+"/statuses", &workflows)
	}
	if failure := jsonapi.Failure(err); failure.General || failure.Status >= http.StatusInternalServerError {
		return nil, err
	}

	for _, workflow := range workflows {
		if workflow.ID == issueType.ID {
			return workflow.Statuses, nil
		}
	}
	return nil, nil
}

// originalOf returns the untranslated name of a status, which an issue does not carry.
func (j jira) originalOf(ctx context.Context, status jiraItem) (string, error) {
	if _, known := j.originals[status.ID]; !known {
		statuses, err := j.statuses(ctx)
		if err != nil {
			return "", err
		}
		for _, s := range append([]jiraItem{status}, statuses...) {
			j.originals[s.ID] = s.UntranslatedName
		}
	}
	return j.originals[status.ID], nil
}

// targetsOf returns the statuses that a move may end in, best first. If no status has one of the
// move's names, it falls back to the only status of the move's stage. It does not choose among
// several, because one of them may mean cancelled.
func targetsOf(move Move, statuses []jiraItem) (targets []string) {
	for _, name := range move.Statuses {
		if status, has := firstOf(statuses, name); has {
			targets = append(targets, status.Name)
		}
	}

	ofStage := slices.DeleteFunc(slices.Clone(statuses), func(s jiraItem) bool { return s.StatusCategory.Key != move.Stage || s.in(move.Avoid...) })
	if len(targets) == 0 && len(ofStage) == 1 && move.Stage != StageWorking { // an unlisted working status would be read as open
		return namesOf(ofStage)
	}
	return targets
}

// SetStatus follows the workflow, which Jira shows only one step ahead.
func (j jira) SetStatus(ctx context.Context, id string, move Move) error {
	statuses, err := j.statuses(ctx)
	if err != nil {
		return err
	}

	path := jiraPath(id) + "/transitions"
	var passed []string
	for range maxTransitions {
		var offered struct{ Transitions []jiraTransition }
		if err := j.API.Get(ctx, path+"?expand=transitions.fields", &offered); err != nil {
			return err
		}
		if offered.Transitions == nil {
			return errIncomplete
		}
		next, arrives := nextTransition(move, statuses, offered.Transitions, passed)
		if next == nil {
			break
		}

		fields := Fields{}
		if arrives {
			fields = merged(next.resolution(), move.Fields)
		}
		if err := j.API.Do(ctx, http.MethodPost, path, Fields{"transition": Fields{"id": next.ID}, "fields": fields}, nil); err != nil || arrives {
			return err
		}
		passed = append(passed, next.To.Name)
	}
	return fmt.Errorf("%w to %s", ErrNoTransition, strings.Join(move.Statuses, " or "))
}

// nextTransition returns a transition to a target status, or else one to a status of Move.Via, or nil.
func nextTransition(move Move, statuses []jiraItem, offered []jiraTransition, passed []string) (next *jiraTransition, arrives bool) {
	if len(statuses) == 0 {
		for _, t := range offered {
			statuses = append(statuses, t.To)
		}
	}
	leadingTo := func(names []string) *jiraTransition {
		for _, name := range names {
			if at := slices.IndexFunc(offered, func(t jiraTransition) bool { return t.To.in(name) && !t.To.in(passed...) }); at >= 0 {
				return &offered[at]
			}
		}
		return nil
	}

	if next = leadingTo(append(targetsOf(move, statuses), move.Statuses...)); next != nil {
		return next, true
	}
	return leadingTo(targetsOf(Move{Statuses: move.Via, Stage: StageWorking}, statuses)), false
}

// resolution returns the fields that set a usual resolution, if the transition requires one.
func (t *jiraTransition) resolution() Fields {
	field := t.Fields.Resolution
	for _, value := range field.AllowedValues {
		if field.Required && !field.HasDefaultValue && Lists([]string{"Done", "Fixed", "Resolved"}, value.Name) {
			return Fields{"resolution": Fields{"name": value.Name}}
		}
	}
	return nil
}

package endpoint

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"banyan/access"
	"banyan/internal/command"
	"banyan/internal/invalid"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/alerting/alerts/corrective"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/router"
	"banyan/server/internal/workflows/incidents/index"
	"banyan/server/internal/workflows/incidents/keeper"
	"banyan/server/internal/workflows/incidents/timeline"
)

// action describes something that a user can do. It takes no value if it has a state or is bare.
type action struct {
	kind  timeline.Kind
	state string
	bare  bool
}

var actions = map[string]action{
	"note":           {kind: timeline.KindNote, bare: true},
	"acknowledge":    {kind: timeline.KindState, state: timeline.Acknowledged},
	"mitigate":       {kind: timeline.KindState, state: timeline.Mitigated},
	"resolve":        {kind: timeline.KindState, state: timeline.Resolved},
	"reopen":         {kind: timeline.KindState, state: timeline.Open},
	"escalate":       {kind: timeline.KindEscalated, bare: true},
	"release-ticket": {kind: timeline.KindReleased, bare: true},
	"assign":         {kind: timeline.KindOwner},
	"severity":       {kind: timeline.KindSeverity},
	"title":          {kind: timeline.KindTitle},
	"add":            {kind: timeline.KindAlert},
	"merge":          {kind: timeline.KindMerged},
	"unmerge":        {kind: timeline.KindUnmerged},
	"attach":         {kind: timeline.KindProcedure},
	"done":           {kind: timeline.KindDone},
	"undo":           {kind: timeline.KindUndone},
	"run":            {kind: timeline.KindCommand},
}

// ActOnIncident sends an entry to the incident's node, through the durable queue if that is another.
func (s *Server) ActOnIncident(ctx context.Context, q *apiv1.ActOnIncidentRequest) (*apiv1.ActOnIncidentResponse, error) {
	a, known := actions[q.GetAction()]
	if !known {
		return nil, invalid.Input("use one of "+strings.Join(slices.Sorted(maps.Keys(actions)), ", "), "there is no action %.32q", q.GetAction())
	}
	if (a.bare || a.state != "") && q.GetValue() != "" {
		return nil, invalid.Input("put your words into text", "the action %s takes no value", q.GetAction())
	}
	by := sender{s.viewOf(auth.CallerOf(ctx).Principal), true}
	in, err := by.find(q.GetId())
	if err != nil {
		return nil, err
	}

	e := timeline.Entry{Kind: a.kind, Value: cmp.Or(a.state, strings.TrimSpace(q.GetValue())), Text: strings.TrimSpace(q.GetText())}
	e.ID = timeline.CallerID(s.ID, by.who.Chain.Person.Name, cmp.Or(q.GetNonce(), rand.Text()), e.Kind, e.Value, e.Text)
	answer := &apiv1.ActOnIncidentResponse{}
	if a.kind == timeline.KindCommand {
		answer.Warnings, err = by.run(ctx, in, &e, q.GetConfirm())
	} else {
		answer, err = by.act(ctx, in, e)
	}
	if err != nil {
		return nil, err
	}

	answer.Incident = by.summary(cmp.Or(by.incident(in.ID), in))
	if active := answer.GetIncident().GetActiveAlerts(); a.state == timeline.Resolved && active > 0 {
		answer.Warnings = append(answer.Warnings, fmt.Sprintf("%d of its alerts did not end yet", active))
	}
	return answer, nil
}

func (s sender) act(ctx context.Context, in *index.Stored, e timeline.Entry) (*apiv1.ActOnIncidentResponse, error) {
	projected := s.Outbox.Projected(in)
	if earlier := projected.Entry(e.ID); earlier != nil {
		e = *earlier // a repeat must not be checked against the state that it has caused
	} else if err := s.complete(ctx, in, projected, &e); err != nil {
		return nil, err
	}

	result, warnings, err := s.sendAll(ctx, in, s.stamped(in, e))
	toColleague := e.Notify && !strings.Contains(e.Value, "@") && e.Value != s.who.Chain.Person.Name
	if toColleague && s.mayAskAbout(in, e.Value) && !s.Reaches(e.Value) {
		warnings = append(warnings, e.Value+" gets no message, because this node has no such user with a usable address")
	}
	return &apiv1.ActOnIncidentResponse{Pending: result.pending, Warnings: warnings}, err
}

// mayAskAbout reports whether the user may learn that a user exists. A tenant knows only its own.
func (s sender) mayAskAbout(in *index.Stored, user string) bool {
	tenant, found := isolation.Owning(s.Tree, in.Context.Path)
	path, _ := controller.UsersPath.Child(user) // the root if it is no name
	return !found || strings.HasPrefix(user, tenant.Path.Base()+".") || s.may(access.Entity{Path: path, Kind: controller.KindUser}, model.RightView)
}

// complete resolves the names in an entry's value, and refuses an entry that would be refused on
// arrival.
func (s sender) complete(ctx context.Context, in *index.Stored, projected *timeline.Incident, e *timeline.Entry) (err error) {
	switch e.Kind {
	case timeline.KindState:
		if e.Value == timeline.Open && projected.State == timeline.Open {
			return invalid.Input("", "the incident is already open")
		}
	case timeline.KindOwner:
		e.Value, err = s.owner(e.Value)
		e.Notify = e.Value != ""
	case timeline.KindAlert:
		e.Alert, err = s.alertFor(ctx, in, e.Value)
		e.Value = ""
	case timeline.KindMerged:
		e.Value, err = s.mergeable(in, e.Value)
	case timeline.KindUnmerged:
		e.Value, err = includedIn(projected, e.Value)
	case timeline.KindProcedure:
		e.Value = atOwner(in.Root, e.Value)
	case timeline.KindDone, timeline.KindUndone:
		_, err = in.Step(e.Value)
	case timeline.KindEscalated:
		return s.checkExported(in)
	case timeline.KindReleased:
		if projected.Ticket == nil {
			return invalid.Input("", "the incident has no ticket")
		}
	}
	return err
}

func (s sender) owner(asked string) (string, error) {
	name, err := keeper.OwnerNamed(&s.Env, s.Router, s.who, asked)
	if err == nil && name == "" && asked != "" {
		return "", invalid.Input("see `banyan oncall`", "nobody is known to be on call for %s", asked)
	}
	return name, err
}

const hintOpenHere = "open an incident here, and merge the site's into it"

// alertFor describes an alert for an incident's node, which must not learn of another site's.
func (s sender) alertFor(ctx context.Context, in *index.Stored, id string) (*timeline.Alert, error) {
	a, err := s.Alerts.Find(ctx, id)
	if err != nil {
		return nil, err
	}
	if described := index.Describe(s.Tree, in.Root, a); described != nil {
		return described, nil
	}
	return nil, invalid.Input(hintOpenHere, "the incident lives at %s, which does not have this alert of %s", in.Root, a.Node)
}

func (s sender) mergeable(in *index.Stored, id string) (string, error) {
	other, err := s.find(id)
	switch {
	case err != nil:
		return "", err
	case s.all.Reaches(in, other.ID):
		return other.ID, nil
	case s.all.Reaches(other, in.ID):
		return "", invalid.Input("merge them the other way round", "%s lives at a higher tier than %s", other.ID, in.ID)
	}
	return "", invalid.Input("open an incident here, and merge both into it", "%s and %s live at different sites", in.ID, other.ID)
}

func includedIn(in *timeline.Incident, prefix string) (string, error) {
	found := slices.DeleteFunc(slices.Clone(in.Includes), func(id string) bool { return !strings.HasPrefix(id, prefix) })
	if len(found) != 1 || len(prefix) < lifecycle.MinPrefix {
		return "", invalid.Input("", "no incident %.64q was merged into this one", prefix)
	}
	return found[0], nil
}

// atOwner translates the first path in a text for the node whose tree is at root.
func atOwner(root model.Path, text string) string {
	return strings.Replace(text, root.String()+"/", "/", 1)
}

// checkExported refuses an escalation that no higher tier would receive.
func (s sender) checkExported(in *index.Stored) error {
	entity := access.Entity{Path: in.Context.Path, Kind: access.KindIncident, Subject: s.Subjects.Of(in.Context.Path)}
	for _, grant := range s.Grants() {
		if slices.ContainsFunc(grant.Exports, func(e *access.Selection) bool { return e.SelectsEntity(&entity) && e.Right() >= model.RightOperate }) {
			return nil
		}
	}
	return invalid.Input("it needs an export of the incident with the right operate", "no tier above %s can act on this incident", s.Name)
}

// run asks the incident's node to run a command. The request is never queued, because a command must
// not take effect hours later.
func (s sender) run(ctx context.Context, in *index.Stored, e *timeline.Entry, confirm bool) (warnings []string, err error) {
	line, err := s.commandFor(in, e.Value)
	if err != nil {
		return nil, err
	}

	arguments := lifecycle.TextFields("command", line, "note", e.Text, "nonce", e.ID)
	q := router.Request{Op: controller.OpCall, Path: in.Context.Path, Name: keeper.FunctionRun, Arguments: arguments, Confirm: confirm}
	done, err := s.Router.Execute(ctx, s.who, q)
	if err != nil {
		return nil, err
	}
	s.await(ctx, in.ID, func(now *index.Stored) bool {
		last := now.Last(func(e *timeline.Entry) bool { return e.Kind == timeline.KindOutcome })
		return last != nil && last.Arrived > in.Updated && shows(now, last.ID)
	})

	report := command.ReportOf(done.Command)
	if report.Outcome != "" && report.Outcome != command.Confirmed {
		warnings = []string{report.String()}
	}
	return append(warnings, report.Warnings...), nil
}

// commandFor checks a command before it leaves this node and enters its audit log.
func (s sender) commandFor(in *index.Stored, text string) (string, error) {
	if _, err := strconv.Atoi(text); err == nil {
		return text, nil
	}

	command, err := corrective.Parse(text)
	switch {
	case err != nil:
		return "", err
	case command.Relative:
		return "", invalid.Input("write the path", "{path} is only for procedures")
	case !in.Root.Contains(command.Address.Path):
		return "", invalid.Input(hintOpenHere, "the incident lives at %s, which does not have %s", in.Root, command.Address.Path)
	}
	_, err = keeper.RequestFor(s.Router, s.who, command)
	return atOwner(in.Root, text), err
}

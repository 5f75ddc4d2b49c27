package keeper

import (
	"cmp"
	"context"
	"crypto/rand"
	"slices"
	"strconv"
	"strings"
	"time"

	"banyan/access"
	"banyan/internal/invalid"
	"banyan/internal/text/secrettext"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/corrective"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/core/subjects"
	"banyan/server/internal/workflows/incidents/policy"
	"banyan/server/internal/workflows/incidents/timeline"
)

const commandTimeout = 30 * time.Second

// stepsOf reads a procedure of this node, or of the tenant at scope, by its name or path.
func (k *Keeper) stepsOf(by access.Principal, scope model.Path, name string) (base string, steps []policy.Step, err error) {
	folder, _ := scope.Join(policy.Procedures) // three segments always fit
	base = strings.TrimPrefix(strings.TrimPrefix(name, folder.String()+"/"), policy.Procedures.String()+"/")
	path, _ := folder.Child(base)
	c, exists := k.Tree.Lookup(path)
	if !exists || c.Schema.Kind != policy.KindProcedure || !controller.Sees(k.Router.Decider(), by, &c) {
		return "", nil, invalid.Input("it must be in "+folder.String()+" of the incident's node", "%s has no procedure %.100q", k.Name, secrettext.Masked(name))
	}
	steps, err = policy.ParseSteps(c.SettingNamed(policy.SettingSteps).Text())
	return base, steps, err
}

// attachFirst attaches a procedure to a new incident.
func (k *Keeper) attachFirst(by access.Principal, d *draft, scope model.Path, name string) error {
	return k.attach(by, d, scope, timeline.Entry{ID: timeline.NodeID(name), Kind: timeline.KindProcedure, Value: name, By: d.OpenedBy, Written: k.now(), Seen: d.Updated})
}

// attach copies the steps of the procedure that an entry names. Each command is an entry of its own,
// so that a reader who may not see its target still has the whole checklist.
func (k *Keeper) attach(by access.Principal, d *draft, scope model.Path, e timeline.Entry) error {
	name, steps, err := k.stepsOf(by, scope, e.Value)
	if err != nil {
		return err
	}

	var offers []timeline.Entry
	for i, step := range steps {
		e.Steps = append(e.Steps, step.Text)
		if step.Command == nil {
			continue
		}
		command, err := absolute(step.Command, d.Incident)
		if err != nil {
			return err
		}
		offers = append(offers, timeline.Entry{
			ID: timeline.NodeID(e.ID, i), Kind: timeline.KindOffer, Of: strconv.Itoa(len(d.Steps) + i + 1), Value: command.Text, Targets: k.targetsOf(command),
		})
	}

	e.Value = name
	err = d.Add(e, k.now())
	for i := 0; i < len(offers) && err == nil; i++ {
		err = d.Write(offers[i], k.now())
	}
	return err
}

// absolute replaces {path} with what the incident's first alert is about.
func absolute(command *corrective.Action, in *timeline.Incident) (*corrective.Action, error) {
	switch {
	case !command.Relative:
		return command, nil
	case len(in.Members) == 0:
		return nil, invalid.Input("add an alert first", "a command uses {path}, and the incident has no alert")
	}
	return corrective.Parse(strings.Replace(command.Text, "{path}", in.Members[0].Quote.Subject.String(), 1))
}

// targetsOf returns what a command acts on, and the contexts among its operands.
func (k *Keeper) targetsOf(command *corrective.Action) []subjects.Quote {
	targets := []subjects.Quote{k.targetOf(command)}
	for _, path := range command.Named() {
		if c, exists := k.Tree.Lookup(path); exists {
			targets = append(targets, subjects.Quote{Path: path, Kind: c.Schema.Kind})
		}
	}
	return targets
}

func (k *Keeper) targetOf(command *corrective.Action) subjects.Quote {
	target := subjects.Quote{Path: command.Address.Path, Name: command.Address.Name, Sort: model.EntryFunction}
	c, exists := k.Tree.Lookup(target.Path)
	if !exists {
		return target
	}

	target.Kind = c.Schema.Kind
	if command.Op == controller.OpSet {
		entry, _ := router.Settable(c.Schema, target.Name)
		target.Sort = entry.Entity(&c, target.Name).Sort
	}
	return target
}

// RequestFor returns the request for a command. It refuses a command that must not appear in a
// timeline.
func RequestFor(r *router.Router, by access.Principal, command *corrective.Action) (router.Request, error) {
	q := router.Request{Op: command.Op, Path: command.Address.Path, Name: command.Address.Name}
	c, err := r.Look(by, q.Op.String(), command.Address)
	if err != nil {
		return q, invalid.Input("", "the command's target does not exist, or you may not see it")
	}

	entry, _ := router.Settable(c.Schema, q.Name)
	secret := entry.Secret
	if i := c.Schema.FunctionIndex(q.Name); i >= 0 {
		f := &c.Schema.Functions[i]
		secret = secret || slices.ContainsFunc(slices.Concat(f.Parameters, f.Results), func(field model.Field) bool { return field.Secret })
	}
	if secret || access.OfIncident(c.Schema.Kind) {
		return q, invalid.Input("use banyan set or banyan call", "a command in a timeline cannot handle a secret, or act on an incident")
	}

	q.Value, q.Arguments, err = command.Typed(c.Schema)
	return q, err
}

// run records a command, runs it with the caller's rights, and records its outcome. After a crash in
// between, the timeline has the command without an outcome, and a repeat does not run it again.
func (k *Keeper) run(ctx context.Context, by access.Principal, path model.Path, given controller.Arguments) error {
	if !k.Router.Decider().KnowsRules(by) {
		return &model.Error{Kind: model.KindDenied, Detail: "a node on the way is too old to pass on your rights", Remedy: "upgrade it"}
	}
	asked := given.Text("command", "")
	started := timeline.Entry{Kind: timeline.KindCommand, Text: given.Text("note", "")}
	if len(asked) > timeline.MaxValueBytes || len(started.Text) > timeline.MaxTextBytes {
		return invalid.Input("", "a command has at most %d bytes, and a note %d", timeline.MaxValueBytes, timeline.MaxTextBytes)
	}
	started.By, started.Via = controller.Actor(by, k.Name)
	started.ID = timeline.CallerID(started.By, given.Text("nonce", rand.Text()))

	var request *router.Request
	err := k.change(ctx, path, func(d *draft) error {
		if d.Entry(started.ID) != nil {
			return outcomeOf(d.Entry(timeline.NodeID(started.ID)))
		}
		command, err := commandIn(d.Incident, asked)
		if err != nil {
			return err
		}
		q, err := RequestFor(k.Router, by, command)
		if err != nil {
			return err
		}

		request = &q
		started.Value = command.Text
		started.Targets = k.targetsOf(command)
		return d.Write(started, k.now())
	})
	if err != nil || request == nil {
		return err
	}

	running, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()
	failure := k.execute(running, by, *request)
	return k.finish(context.WithoutCancel(ctx), path, &started, asked, failure)
}

// commandIn returns the command that a user has typed, or that of the step with this number.
func commandIn(in *timeline.Incident, asked string) (*corrective.Action, error) {
	if _, err := strconv.Atoi(asked); err == nil {
		step, err := in.Step(asked)
		if err != nil {
			return nil, err
		}
		if step.Offer == nil {
			return nil, invalid.Input("mark it with `banyan incidents done`", "step %s offers no command", asked)
		}
		asked = step.Offer.Value
	}

	command, err := corrective.Parse(asked)
	if err != nil {
		return nil, err
	}
	return absolute(command, in)
}

// finish records how a command ended, and ticks its step if it succeeded.
func (k *Keeper) finish(ctx context.Context, path model.Path, started *timeline.Entry, step string, failure error) error {
	outcome := *started
	outcome.ID = timeline.NodeID(started.ID)
	outcome.Kind = timeline.KindOutcome
	outcome.Text = ""
	if failure != nil {
		outcome.Text = lifecycle.Shorten(failure.Error(), lifecycle.MaxMessageBytes)
		kind := model.KindOf(failure)
		if kind == model.KindNotFound { // a node on the route would conclude that the incident is missing
			kind = model.KindInvalid
		}
		failure = model.Errorf(kind, "%s", outcome.Text)
	}

	err := k.change(ctx, path, func(d *draft) error {
		if err := d.Write(outcome, k.now()); err != nil {
			return err
		}
		if found, _ := d.Step(step); found == nil || outcome.Text != "" {
			return nil
		}
		return d.Write(timeline.Entry{ID: timeline.NodeID(outcome.ID), Kind: timeline.KindDone, Value: step, By: started.By, Via: started.Via}, k.now())
	})
	if err != nil {
		err = &model.Error{Kind: model.KindUnknownFate, Detail: "the command was run, but its outcome could not be recorded", Err: err}
	}
	return cmp.Or(failure, err)
}

// outcomeOf returns the result for a repeated command, from the outcome entry of its first run.
func outcomeOf(e *timeline.Entry) error {
	switch {
	case e == nil:
		return model.Errorf(model.KindUnknownFate, "the command was started before, and its outcome is not known")
	case e.Text != "":
		return model.Errorf(model.KindConflict, "the command was run before: %s", e.Text)
	}
	return nil
}

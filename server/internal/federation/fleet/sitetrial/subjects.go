package sitetrial

import (
	"bytes"
	"context"
	"slices"
	"time"

	"banyan/access"
	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/runas"
	"banyan/server/internal/federation/fleet/trial"
	"banyan/server/internal/federation/storedprofiles"
	"banyan/tree"
)

// noteBefore records the state of a new trial's subjects: the contexts at paths, which need not
// exist yet, and the devices that use one of the profiles among them.
func (t *Trials) noteBefore(ctx context.Context, who access.Principal, r *record, paths []model.Path) error {
	r.secrets = map[model.Path]*secrets{}
	for _, p := range t.locationsOf(who, paths) {
		subject := &trial.Subject{Name: p.Path.String()}
		private := &secrets{}
		if !p.OfProfile.IsRoot() { // the readers of the report may see the profile, and perhaps not the device
			subject.Name = "a device with " + p.OfProfile.String()
		}
		if checksFolder.Contains(p.Path) { // a check is on until an override says otherwise
			subject.Watched = 1
		}

		if c, exists := t.lookup(who, p.Path); exists {
			all, err := t.settingsOf(ctx, &c)
			if err != nil {
				return err
			}
			state := t.cfg.Variable(c.Path, devices.VariableState).Text()
			p.ID = c.ID
			subject.Answered = state == devices.StateOK || state == devices.StateStarting
			subject.Watched = t.watched(&c)
			subject.Before = c.SettingNamed(devices.SettingPollInterval).Duration()
			private.Before = t.digest(c.Label, []byte(c.Extra), all)
			private.Connection = t.connectionIn(&c, all)
		}
		r.Places = append(r.Places, p)
		r.Subjects = append(r.Subjects, subject)
		r.secrets[p.Path] = private
	}
	return nil
}

// locationsOf returns the distinct paths, followed by the visible devices that use a profile among
// them.
func (t *Trials) locationsOf(who access.Principal, paths []model.Path) (places []location) {
	listed, profiles := map[model.Path]bool{}, map[string]model.Path{}
	for _, path := range paths {
		if path.Parent() == storedprofiles.Folder {
			profiles[path.Base()] = path
		}
		if !listed[path] {
			places = append(places, location{Path: path})
		}
		listed[path] = true
	}
	if len(profiles) == 0 {
		return places
	}

	var users []location
	t.cfg.Tree.Walk(controller.DevicesPath, nil, func(c *tree.Context) bool {
		for _, name := range controller.SplitList(c.SettingNamed(devices.SettingProfile).Text()) {
			if profile, changes := profiles[name]; changes && !listed[c.Path] {
				users = append(users, location{Path: c.Path, OfProfile: profile})
				listed[c.Path] = true
			}
		}
		return true
	})
	return append(places, slices.DeleteFunc(users, func(p location) bool {
		_, visible := t.lookup(who, p.Path)
		return !visible
	})...)
}

// startIfApplied starts a trial once its batch has been committed, keeping only the subjects that
// the batch changed. A version always writes its secrets again, which alone is not a change.
func (t *Trials) startIfApplied(ctx context.Context, r *record) error {
	if r.Report.Verdict != trial.Ready {
		return nil
	}
	request, known, err := t.cfg.Store.Request(ctx, r.Request)
	if err != nil || !known || !request.Done {
		return err
	}
	author, err := runas.Parse(r.Author)
	if err != nil {
		return err
	}
	// The store shows a commit before the tree does. The tree has it once a later commit has returned.
	shown := slices.ContainsFunc(r.Places, func(p location) bool {
		c, exists := t.cfg.Tree.Lookup(p.Path)
		return exists && c.Version == request.Revision
	})
	if !shown {
		if err := t.save(ctx, r); err != nil {
			return err
		}
	}

	var places []location
	var subjects []*trial.Subject
	for i := range r.Places {
		changed, err := t.noteAfter(ctx, author.Principal, r, i)
		if err != nil {
			return err
		}
		if changed {
			places = append(places, r.Places[i])
			subjects = append(subjects, r.Subjects[i])
		}
	}
	r.Places = places
	r.Subjects = subjects
	r.unsaved = true
	r.Report = trial.Report{Verdict: trial.Running}
	return nil
}

// noteAfter records a subject's state after the batch, and reports whether it has changed.
func (t *Trials) noteAfter(ctx context.Context, who access.Principal, r *record, i int) (changed bool, err error) {
	p, subject := &r.Places[i], r.Subjects[i]
	c, exists := t.lookup(who, p.Path)
	if !exists {
		return false, nil
	}
	all, err := t.settingsOf(ctx, &c)
	if err != nil {
		return false, err
	}

	existed := p.ID == c.ID
	p.ID = c.ID
	subject.Delay = max(delayOf(&c), t.cfg.CheckDelay(&c))
	if t.cfg.Kinds.IsDevice(c.Schema.Kind) {
		subject.Interval = c.SettingNamed(devices.SettingPollInterval).Duration()
	}
	private := r.secrets[p.Path]
	if private == nil {
		return true, nil
	}

	connection := t.connectionIn(&c, all)
	private.After = t.digest(connection)
	if existed && !bytes.Equal(private.After, t.digest(private.Connection)) {
		subject.Undo = trial.Possible
		p.NewParent = !connection[devices.SettingParent].Equal(private.Connection[devices.SettingParent].Value)
	}
	return !p.OfProfile.IsRoot() || !bytes.Equal(private.Before, t.digest(c.Label, []byte(c.Extra), all)), nil
}

// delayOf returns how long an alert definition, or an override of a check, may take to raise an alert.
func delayOf(c *tree.Context) time.Duration {
	of := func(setting string) time.Duration { return c.SettingNamed(setting).Duration() }
	longest := of("delay") + max(of("missing_for"), of("unchanged_for"))
	if c.SettingNamed("query").Text() != "" {
		longest += of("every")
	}
	return longest
}

// watched counts the variables that a device reads, or that a definition watches. Anything else
// counts as one while it is enabled.
func (t *Trials) watched(c *tree.Context) (count int) {
	isDefinition := c.Schema.Kind == access.KindAlert
	switch {
	case c.SettingNamed(devices.SettingEnabled).Equal(model.Bool(false)):
		return 0
	case isDefinition && t.cfg.Variable(c.Path, "problem").Text() != "":
		return 0
	case isDefinition && c.SettingNamed("watch").Text() != "":
		return int(t.cfg.Variable(c.Path, "watched").Int64())
	case !t.cfg.Kinds.IsDevice(c.Schema.Kind):
		return 1
	case t.cfg.Variable(c.Path, devices.VariableState).Text() != devices.StateOK:
		return 0
	}

	parts, _ := t.cfg.Tree.Snapshot(c.Path)
	for i := range parts {
		for _, v := range parts[i].Schema.Variables {
			reading, _ := t.cfg.Tree.Read(model.Address{Path: parts[i].Path, Name: v.Name})
			if reading.Sample.Quality.Level == model.Good {
				count++
			}
		}
	}
	return count
}

// read returns the present state of a subject.
func (t *Trials) read(ctx context.Context, r *record, i int) (trial.Reading, error) {
	p, subject := &r.Places[i], r.Subjects[i]
	c, exists := t.cfg.Tree.Lookup(p.Path)
	if !exists || c.ID != p.ID {
		return trial.Reading{Edited: true}, nil
	}
	reading := trial.Reading{Watched: func() int { return t.watched(&c) }}
	if subject.Interval == 0 {
		return reading, nil
	}

	polls, _ := t.cfg.Tree.Read(model.Address{Path: p.Path, Name: devices.VariablePolls})
	reading.Polls = polls.Sample.Value.Int64()
	reading.Polled = reading.Polls > 0 && polls.Sample.Source > model.TimeOf(r.Began)
	switch t.cfg.Variable(p.Path, devices.VariableState).Text() {
	case devices.StateOK:
		if subject.IsSlow() && !reading.Polled {
			t.cfg.Prompt(c.ID)
		}
		reading.Health = trial.Up
	case devices.StateDisabled:
		reading.Health = trial.Off
	case devices.StateNoResponse, devices.StateFailed, devices.StateMisconfigured:
		reading.Health = trial.Down
	case devices.StateSuspended:
		if p.NewParent {
			reading.Health = trial.Down
		}
	}

	var err error
	if r.secrets[p.Path] == nil && subject.Undo == trial.Possible {
		subject.Undo = trial.Impossible
	}
	if p.seen != c.Version { // reading secrets is too slow to repeat at each step
		p.edited, err = t.edited(ctx, &c, r.secrets[p.Path])
	}
	if err == nil {
		p.seen = c.Version
	}
	reading.Edited = p.edited
	return reading, err
}

package targets

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"time"

	"banyan/access"
	"banyan/devices"
	"banyan/devices/prometheus"
	"banyan/internal/prometheus/promtargets"
	"banyan/internal/text/secrettext"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/store"
	"banyan/tree"
)

// retryAfter is how long a refused target is not tried again. Each try is an entry in the audit log.
const retryAfter = 10 * time.Minute

type refusal struct {
	err   error
	until time.Time
}

// round is one pass that makes a list's devices match its targets. Each device is a commit of its own,
// so that one that is refused holds up no other.
type round struct {
	*list
	settings devices.Settings
	author   access.Principal
	partial  bool              // some targets are unknown, because a source has failed
	invalid  map[identity]bool // jobs and instances that are listed, but cannot be scraped as listed
	problems []string
	stopped  error // a refusal that all further requests of its operation would get too
}

func targetOf(device *tree.Context) promtargets.Target {
	return promtargets.Target{
		URL: device.SettingNamed("url").Text(), Job: device.SettingNamed("job").Text(),
		Instance: withoutSecrets(device.SettingNamed("instance").Text()), Labels: withoutSecrets(device.SettingNamed("labels").Text()),
	}
}

// withoutSecrets returns the text of labels, which every viewer of a series reads, without the secrets of
// the URLs in it. A short hash stands for them, so that targets which differ only in a secret stay apart.
func withoutSecrets(labels string) string {
	if !strings.ContainsAny(labels, "?@/") {
		return labels
	}
	sum := sha256.Sum256([]byte(labels))
	return secrettext.Place{}.Replace(labels, fmt.Sprintf("{%x}", sum[:2]))
}

// identity is what tells targets apart in PromQL.
type identity struct{ job, instance, labels string }

// apply removes, updates and creates devices. It removes first, which frees quota. A device stays,
// with its history and alerts, as long as its job and instance do.
func (r *round) apply(ctx context.Context, wanted []promtargets.Target, present []tree.Context) {
	seen := map[identity]bool{}
	wanted = slices.DeleteFunc(wanted, func(t promtargets.Target) bool {
		key := identity{t.Job, t.Instance, t.Labels}
		twice := seen[key]
		seen[key] = true
		if twice {
			r.problems = append(r.problems, t.Instance+" is left out once, because two targets have the same labels: give each its own instance")
		}
		return twice
	})

	matched, taken := r.match(wanted, present)
	for i := range present {
		device := &present[i]
		switch t := targetOf(device); {
		case taken[device.ID]:
		case r.partial, r.invalid[identity{t.Job, t.Instance, ""}]:
			r.withdraw(ctx, device)
		default:
			delete(r.checked, device.ID)
			r.execute(ctx, t, router.Request{Op: controller.OpRemove, Path: device.Path, Expected: device.Version})
		}
	}

	r.stopped = nil
	for i, t := range wanted {
		if matched[i] != nil {
			r.update(ctx, matched[i], t, r.arguments(t))
		}
	}
	r.stopped = nil
	for i, t := range wanted {
		if matched[i] == nil {
			r.create(ctx, t)
		}
	}
}

// match finds the device of each target, the closest matches first.
func (r *round) match(wanted []promtargets.Target, present []tree.Context) (matched []*tree.Context, taken map[model.ContextID]bool) {
	keys := []func(promtargets.Target) identity{
		func(t promtargets.Target) identity { return identity{t.Job, t.Instance, t.Labels} },
		func(t promtargets.Target) identity { return identity{t.Job, t.Instance, t.URL} },
	}
	if !r.partial { // otherwise a device with other labels and another URL may be the failed source's
		keys = append(keys, func(t promtargets.Target) identity { return identity{t.Job, t.Instance, ""} })
	}

	matched = make([]*tree.Context, len(wanted))
	taken = map[model.ContextID]bool{}
	for _, key := range keys {
		free := map[identity]*tree.Context{}
		for i := range present {
			if !taken[present[i].ID] {
				free[key(targetOf(&present[i]))] = &present[i]
			}
		}
		for i, t := range wanted {
			if device := free[key(t)]; matched[i] == nil && device != nil && !taken[device.ID] {
				matched[i], taken[device.ID] = device, true
			}
		}
	}
	return matched, taken
}

// arguments returns all settings that a list manages on a device; a default is no value.
func (r *round) arguments(t promtargets.Target) []model.Argument {
	all := []model.Argument{
		{Name: "url", Value: model.String(t.URL)}, {Name: "job", Value: model.String(t.Job)},
		{Name: "instance", Value: model.String(t.Instance)}, {Name: "labels", Value: model.String(t.Labels)},
	}
	trusted := trusts(r.settings, t.URL)
	if !trusted && hasCredentials(r.settings) {
		r.problems = append(r.problems, t.Instance+" is scraped without credentials: its host is not in credentials_for, or it does not use HTTPS")
	}
	for _, declared := range inherited {
		v := r.settings[declared.Name]
		switch {
		case declared.Name == devices.SettingPollInterval && t.Interval != 0:
			v = model.Duration(t.Interval)
		case declared.Name == devices.SettingTimeout && t.Timeout != 0:
			v = model.Duration(t.Timeout)
		case !trusted && slices.Contains(credentials, declared.Name):
			v = model.Value{}
		}
		if v.Equal(declared.Default) {
			v = model.Value{}
		}
		all = append(all, model.Argument{Name: declared.Name, Value: v})
	}
	return all
}

func (r *round) create(ctx context.Context, t promtargets.Target) {
	segment := new(devices.Namer).Segment(t.Instance)
	path, err := r.path.Child(segment)
	if r.Router.Has(path) {
		sum := sha256.Sum256([]byte(t.Job + "\x00" + t.Instance + "\x00" + t.Labels))
		path, err = r.path.Child(fmt.Sprintf("%s-%x", segment, sum[:4]))
	}
	if err != nil {
		r.problems = append(r.problems, t.Instance+": "+err.Error())
		return
	}
	given := slices.DeleteFunc(r.arguments(t), func(a model.Argument) bool { return a.Value.IsNone() })
	r.execute(ctx, t, router.Request{Op: controller.OpCreate, Path: path, Kind: prometheus.Kind, Label: fmt.Sprintf("%.60s", t.Instance), Arguments: given})
}

// withdraw clears the credentials that a device should no longer have. It sets none, since only the
// source can confirm the device's address.
func (r *round) withdraw(ctx context.Context, device *tree.Context) {
	t := targetOf(device)
	r.update(ctx, device, t, slices.DeleteFunc(r.arguments(t), func(a model.Argument) bool {
		return !slices.Contains(credentials, a.Name) || !a.Value.IsNone()
	}))
	delete(r.checked, device.ID)
}

// update changes a device's settings if they differ. It sets the address and the credentials in one
// commit, so that a new address never gets the old credentials.
func (r *round) update(ctx context.Context, device *tree.Context, t promtargets.Target, all []model.Argument) {
	// A point of the device's profile may hide a setting.
	all = slices.DeleteFunc(all, func(a model.Argument) bool { return device.Schema.SettingIndex(a.Name) < 0 })
	differs := slices.ContainsFunc(all, func(a model.Argument) bool {
		declared := &device.Schema.Settings[device.Schema.SettingIndex(a.Name)]
		switch {
		case !declared.Secret && a.Value.IsNone():
			return !device.SettingNamed(a.Name).Equal(declared.Default)
		case !declared.Secret:
			return !device.SettingNamed(a.Name).Equal(a.Value)
		case r.checked[device.ID] == device.Version:
			return false
		}
		stored, err := r.Store.Secret(ctx, device.ID, a.Name)
		return err != nil || stored.Text() != a.Value.Text()
	})
	if !differs {
		r.checked[device.ID] = device.Version
		return
	}
	r.execute(ctx, t, router.Request{Op: controller.OpApply, Edits: []router.Edit{{Op: controller.OpSet, Path: device.Path, Settings: all}}})
}

// execute runs a request as the author, on the condition that the list is still as it was read.
func (r *round) execute(ctx context.Context, t promtargets.Target, q router.Request) {
	err := r.stopped
	if earlier := r.refused[t]; err == nil && r.Now().Before(earlier.until) {
		err = earlier.err
	}
	if err == nil && ctx.Err() == nil {
		q.Manager = r.id
		q.Relied = []store.Condition{{Target: store.ByID(r.id), Revision: r.version}}
		_, err = r.Router.Execute(ctx, r.author, q)
		switch kind := model.KindOf(err); {
		case err == nil:
		case kind == model.KindExhausted:
			r.stopped = err
		case kind == model.KindInvalid, kind == model.KindDenied, kind == model.KindNotFound:
			if r.refused == nil || len(r.refused) > 2*promtargets.MaxTargets {
				r.refused = map[promtargets.Target]refusal{}
			}
			r.refused[t] = refusal{err, r.Now().Add(retryAfter)}
		}
	}
	if err != nil {
		r.problems = append(r.problems, t.Instance+": "+err.Error())
	}
}

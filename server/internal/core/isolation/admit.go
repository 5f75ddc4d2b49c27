package isolation

import (
	"fmt"
	"strings"

	"banyan/access"
	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// Admitted reports whether a kind can be created below a tenant. A kind may allow that if it reads and
// acts only with its caller's or author's rights, connects only through package egress, and neither
// listens nor touches the host. The tests of package server check this for each kind.
func Admitted(t *model.Traits) bool { return t.Tenants == model.Allowed }

const (
	// maxSimulated bounds the points of a tenant's simulator, and its updates a second.
	maxSimulated = 100
	// maxSettingsBytes bounds a tenant's settings, such as site plans, which every tier holds in
	// memory. Contexts of at most smallSettings are always admitted; their quota bounds them.
	maxSettingsBytes = 16 << 20
	smallSettings    = 4 << 10
)

// Admit refuses a creation or a change that is not allowed below a tenant, regardless of the
// caller. It resolves the paths in its settings that are relative to the tenant's home.
func Admit(p *controller.Proposal, kinds controller.Kinds) error {
	tenant, inside := Above(p.Tree, p.Path)
	if !inside {
		return admitOutside(p)
	}

	if p.Op == controller.OpCreate {
		staysInFront := p.Schema.Kind == KindStatusPage || p.Schema.Kind == KindStatusNotice || p.Schema.Kind == KindSignOn
		if err := Elsewhere(&tenant); err != nil && !staysInFront {
			return err
		}
		if !Admitted(&kinds.Declared(p.Schema.Kind).Traits) {
			return &model.Error{
				Kind: model.KindDenied, Detail: "a tenant cannot have contexts of the kind " + p.Schema.Kind, Remedy: "use one of " + strings.Join(kinds.Where(Admitted), ", "),
			}
		}
	}

	resolvePaths(p, kinds.Declared(p.Schema.Kind), &tenant)
	for _, s := range p.Settings {
		if at := p.Schema.SettingIndex(s.Name); at >= 0 && p.Schema.Settings[at].Local {
			return model.Errorf(model.KindDenied, "%s refers to the host, and a tenant cannot use it", s.Name)
		}
	}
	if err := admitSize(p, tenant.Path); err != nil {
		return err
	}
	if p.Schema.Kind == access.KindAlert {
		return admitWatch(p, tenant.Path)
	}
	return admitLoad(p, &tenant)
}

// Elsewhere returns an error if the tenant's contexts are on a worker, and nil if they are here.
func Elsewhere(tenant *tree.Context) error {
	if home := Home(tenant.Path, tenant.SettingNamed(SettingWorker).Text()); home != tenant.Path {
		return &model.Error{Kind: model.KindInvalid, Detail: "the tenant is placed on a worker", Remedy: "use " + home.String()}
	}
	return nil
}

// Workers is the folder in which a front node mounts its workers.
var Workers = model.MustPath("/workers")

// Home returns where the contexts of a tenant are, given the name of its worker or none.
func Home(tenant model.Path, worker string) model.Path {
	point, err := Workers.Child(worker)
	if err != nil {
		return tenant
	}
	home, _ := point.Join(tenant) // four segments always fit
	return home
}

// admitSize refuses a large context that would take the tenant's settings beyond maxSettingsBytes.
func admitSize(p *controller.Proposal, tenant model.Path) error {
	size := 0
	for i := range p.Schema.Settings {
		size += p.After(p.Schema.Settings[i].Name).Size()
	}
	if size <= smallSettings {
		return nil
	}
	p.Tree.Walk(tenant, nil, func(c *tree.Context) bool {
		for i := 0; i < len(c.Settings) && c.Path != p.Path; i++ {
			size += c.Settings[i].Size()
		}
		return true
	})
	if size > maxSettingsBytes {
		return &model.Error{Kind: model.KindExhausted, Detail: "the tenant's settings would exceed 16 MiB", Remedy: "remove site plans or dashboards"}
	}
	return nil
}

// admitWatch refuses a pattern that can never match, because its author sees only the tenant.
func admitWatch(p *controller.Proposal, tenant model.Path) error {
	watch, _ := p.Given("watch")
	for _, item := range controller.SplitList(watch.Text()) {
		text, _, _ := strings.Cut(item, ":")
		if pattern, err := model.ParsePattern(text); err == nil && !pattern.MayMatchBelow(tenant) {
			return &model.Error{
				Kind: model.KindInvalid, Name: "watch", Detail: pattern.String() + " is outside of the tenant",
				Remedy: "write it like /devices/*:temperature",
			}
		}
	}
	return nil
}

// ChannelRemedy returns the hint for a context at path that names a channel which it cannot find.
func ChannelRemedy(in controller.View, path model.Path) string {
	if _, inside := Above(in, path); inside {
		return "create it first; the tenant's folder channels lists them"
	}
	return "create it first; `banyan ls /channels` lists them"
}

// admitLoad limits the load that one device can cause: its poll interval, and a simulator's size.
func admitLoad(p *controller.Proposal, tenant *tree.Context) error {
	_, given := p.Given(devices.SettingPollInterval)
	interval := p.After(devices.SettingPollInterval)
	minInterval := tenant.SettingNamed(SettingMinPollInterval).Duration()
	setsInterval := (given || p.Op == controller.OpCreate) && !interval.IsNone()
	if setsInterval && interval.Duration() < minInterval {
		return &model.Error{Kind: model.KindInvalid, Name: devices.SettingPollInterval, Detail: "the tenant's minimum poll_interval is " + minInterval.String()}
	}
	if p.Schema.Kind == "simulator" {
		for _, name := range []string{"points", "rate"} {
			if n := p.After(name).Int64(); n < 0 || n > maxSimulated {
				return &model.Error{Kind: model.KindInvalid, Name: name, Detail: fmt.Sprintf("%s of a tenant's simulator is 0 to %d", name, maxSimulated)}
			}
		}
	}
	return nil
}

// AdmitMove refuses a move into or out of a tenant, which would escape its checks and quotas.
func AdmitMove(in controller.View, from, to model.Path) error {
	source, leaves := Above(in, from)
	target, enters := Above(in, to)
	if leaves != enters || leaves && source.Path != target.Path {
		return &model.Error{
			Kind: model.KindUnsupported, Detail: "a context cannot move into or out of a tenant", Remedy: "create it at the new path, then remove it here",
		}
	}
	return nil
}

package changes

import (
	"context"
	"time"

	"banyan/model"
	"banyan/server/internal/core/runas"
	"banyan/tree"
)

const (
	kindAssignment = "fleet-assignment"

	// keepSecrets leaves time for the next round of maintenance, so that none is stored for over seven days.
	keepSecrets = 7*24*time.Hour - 2*maintainEvery
)

// replaced holds the secrets that one entry has replaced or removed.
type replaced struct {
	Sealed map[string][]byte `json:"sealed"`
	// GoBy has the settings that decided where the secrets were sent, or who had given them.
	GoBy map[string]model.Typed `json:"go_by,omitempty"`

	until model.Time
}

// sealedAs keeps a replaced secret from being decrypted as a current one.
func sealedAs(setting string) string { return "replaced " + setting }

// keepSecret reports whether a secret setting is set, and keeps that of a device or an assignment for
// the entry that is added next.
func (d *description) keepSecret(ctx context.Context, c *tree.Context, name string) (isSet bool) {
	value, err := d.cfg.Store.Secret(ctx, c.ID, name)
	if err != nil || value.IsNone() {
		return err != nil // one that cannot be read cannot be put back
	}

	var goBy []string
	switch {
	case c.Schema.Kind == kindAssignment:
		goBy = []string{runas.SettingAuthor}
	case d.cfg.Devices.IsDevice(c.Schema.Kind):
		goBy = d.cfg.Devices.SecretsGoBy(c.Schema.Kind)
	default:
		return true
	}

	kept := d.secrets[len(d.entries)]
	if kept == nil {
		kept = &replaced{Sealed: map[string][]byte{}, GoBy: map[string]model.Typed{}}
		d.secrets[len(d.entries)] = kept
	}
	kept.Sealed[name] = d.cfg.Sealer.Seal(encode(model.Typed{Value: value}), c.ID, sealedAs(name))
	for _, setting := range goBy {
		kept.GoBy[setting] = model.Typed{Value: c.SettingNamed(setting)}
	}
	return true
}

// keptSecrets are the replaced secrets that have not expired, by their commit and the index of their entry.
type keptSecrets map[slot]map[int]*replaced

func (k keptSecrets) of(c *change) *replaced { return k[c.at][c.index] }

func (s *Service) readSecrets(ctx context.Context) (keptSecrets, error) {
	all, now := keptSecrets{}, s.now()
	err := s.secrets.newestFirst(ctx, func(at slot, document []byte) error {
		if secretsExpired(at, now) {
			return nil
		}
		var kept map[int]*replaced
		if err := decode(document, &kept); err != nil {
			return err
		}
		for _, one := range kept {
			one.until = at.time + model.Time(keepSecrets)
		}
		all[at] = kept
		return nil
	})
	return all, err
}

// secretsExpired also holds for those from a clock that was far ahead, which would stay too long.
func secretsExpired(at slot, now model.Time) bool {
	age := time.Duration(now - at.time)
	return age >= keepSecrets || age < -maintainEvery
}

// open decrypts a replaced secret. It returns no value if that is not kept.
func (s *Service) open(c *change, kept *replaced, name string) model.Value {
	if kept == nil || kept.Sealed[name] == nil {
		return model.Value{}
	}
	var secret model.Typed
	plain, err := s.cfg.Sealer.Open(kept.Sealed[name], s.idOf(c.Context), sealedAs(name))
	if err != nil || decode(plain, &secret) != nil {
		return model.Value{}
	}
	return secret.Value
}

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

	// secretRetention leaves time for the next round of maintenance, so that no secret is stored for over
	// seven days.
	secretRetention = 7*24*time.Hour - 2*maintainEvery
)

// replacedSecrets holds the secrets that one entry has replaced or removed.
type replacedSecrets struct {
	Sealed map[string][]byte `json:"sealed"`
	// GoBy has the settings that decided where the secrets were sent, or who had given them.
	GoBy map[string]model.Typed `json:"go_by,omitempty"`

	until model.Time
}

// sealedAs returns the purpose under which a replaced secret is encrypted, so that it cannot be decrypted
// as a current one.
func sealedAs(setting string) string { return "replaced " + setting }

// saveSecret reports whether a secret setting is set. For a device or an assignment it also saves the
// secret, encrypted, for the entry that is added next.
func (d *entryBuilder) saveSecret(ctx context.Context, c *tree.Context, name string) (isSet bool) {
	value, err := d.cfg.Store.Secret(ctx, c.ID, name)
	if err != nil || value.IsNone() {
		return err != nil // one that cannot be read cannot be put back
	}

	var goBy []string
	switch {
	case c.Schema.Kind == kindAssignment:
		goBy = []string{runas.SettingAuthor}
	case d.cfg.Kinds.IsDevice(c.Schema.Kind):
		goBy = d.cfg.Kinds.Declared(c.Schema.Kind).SettingsThat(model.DirectsSecrets)
	default:
		return true
	}

	stored := d.secrets[len(d.entries)]
	if stored == nil {
		stored = &replacedSecrets{Sealed: map[string][]byte{}, GoBy: map[string]model.Typed{}}
		d.secrets[len(d.entries)] = stored
	}
	stored.Sealed[name] = d.cfg.Sealer.Seal(encode(model.Typed{Value: value}), c.ID, sealedAs(name))
	for _, setting := range goBy {
		stored.GoBy[setting] = model.Typed{Value: c.SettingNamed(setting)}
	}
	return true
}

// storedSecrets are the replaced secrets that have not expired, by their commit and the index of their entry.
type storedSecrets map[slot]map[int]*replacedSecrets

func (k storedSecrets) of(c *change) *replacedSecrets { return k[c.at][c.index] }

func (s *Service) readSecrets(ctx context.Context) (storedSecrets, error) {
	all, now := storedSecrets{}, s.now()
	err := s.secrets.newestFirst(ctx, func(at slot, document []byte) error {
		if secretsExpired(at, now) {
			return nil
		}
		var stored map[int]*replacedSecrets
		if err := decode(document, &stored); err != nil {
			return err
		}
		for _, one := range stored {
			one.until = at.time + model.Time(secretRetention)
		}
		all[at] = stored
		return nil
	})
	return all, err
}

// secretsExpired reports whether a commit's secrets are past their retention. Secrets dated in the future
// count as expired too: they come from a clock that was far ahead, and would stay too long.
func secretsExpired(at slot, now model.Time) bool {
	age := time.Duration(now - at.time)
	return age >= secretRetention || age < -maintainEvery
}

// decryptSecret decrypts a replaced secret. It returns no value if that is not stored.
func (s *Service) decryptSecret(c *change, stored *replacedSecrets, name string) model.Value {
	if stored == nil || stored.Sealed[name] == nil {
		return model.Value{}
	}
	var secret model.Typed
	plain, err := s.cfg.Sealer.Open(stored.Sealed[name], s.idOf(c.Context), sealedAs(name))
	if err != nil || decode(plain, &secret) != nil {
		return model.Value{}
	}
	return secret.Value
}

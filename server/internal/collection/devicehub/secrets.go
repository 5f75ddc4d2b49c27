package devicehub

import (
	"slices"
	"strings"

	"banyan/access"
	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/core/controller"
)

// checkSecretsRedirect refuses to redirect a device's secrets. Otherwise a user who may configure the
// device, but cannot read secrets, could point it at their own server and receive them there. The
// change is allowed if the same request sets or clears all the secrets, or if the user may
// administer the device and does not act over a link. before holds the current settings, with
// secrets decrypted.
func (h *Hub) checkSecretsRedirect(p *controller.Proposal, before devices.Settings) error {
	moved := h.changedDestination(p)
	if moved == "" {
		return nil
	}
	var kept []string
	for i := range p.Schema.Settings {
		s := &p.Schema.Settings[i]
		given := slices.ContainsFunc(p.Settings, func(a model.Argument) bool { return a.Name == s.Name })
		if s.Secret && !given && before[s.Name].Text() != "" {
			kept = append(kept, s.Name)
		}
	}
	trusted := access.Question{Principal: p.By, Entity: access.Entity{Path: p.Path, Kind: p.Schema.Kind}, Need: model.RightAdminister, Acting: true}
	if len(kept) == 0 || p.Rights.Decide(trusted).Allowed && p.By.Link == "" {
		return nil
	}
	return &model.Error{
		Kind: model.KindDenied, Name: moved, Detail: "changing it would send the device's stored secrets to another destination, which only an administrator of its node may do",
		Remedy: "enter " + strings.Join(kept, ", ") + " again in the same request: `banyan set PATH " + moved + "=... " + strings.Join(kept, "=... ") + "=...`" +
			", or `banyan apply --renew-secrets`",
	}
}

// changedDestination returns a setting that the proposal changes and that determines where secrets
// are sent, or "".
func (h *Hub) changedDestination(p *controller.Proposal) string {
	for _, name := range h.kinds.Declared(p.Schema.Kind).SettingsThat(model.DirectsSecrets) {
		if changesSetting(p, name) {
			return name
		}
	}
	return ""
}

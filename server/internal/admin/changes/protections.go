package changes

import (
	"fmt"
	"slices"
	"strings"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/subjects"
)

// protective has the settings that protect something, each with its values from the safest to the least
// safe. A value that is not listed counts as the safest.
var protective = map[string][]string{
	"insecure_skip_verify": {"true"}, "legacy_tls": {"true"}, "any_community": {"true"}, "tls": {"false", "none"},
	"security": {"sign", "none"}, "version": {"2c", "1"}, "check_transaction": {"false"}, "check_unit": {"false"},
	"all_uids": {"true"},

	"allow_doors": {"true"}, "allow_life_safety": {"true"}, "allow_schedules": {"true"}, "allow_drills": {"true"},
	"operate_outputs": {"true"}, "strict_commands": {"false"}, "protect_commands": {"false"}, "shared": {"true"},

	"notify": {"false"}, "report_blind": {"false"}, "enforce": {"false"}, "staged": {"false"},
	"record": {"false"}, "backup": {"false"}, "drop": {"true"},
}

// retentions are the settings whose lowering deletes data. Zero is without a limit.
var retentions = strings.Fields("retention rollup_retention")

// stopsWith lists, by the effect, the kinds whose removal or disabling stops something.
var stopsWith = map[string][]string{
	"its alerts are no longer raised":         {access.KindAlert, access.KindRule},
	"its notifications are no longer sent":    {"route", "rota", "email", "webhook", "xmpp", "alertmanager", "heartbeat", "desk", "incident-policy"},
	"history is no longer kept by it":         {"history-policy", "history-copy", "remote-write"},
	"the messages in it are deleted":          {"queue"},
	"its check goes back to its usual limits": {access.KindOverride},
	"it is no longer applied at other sites":  {kindAssignment},
}

// silencing are the kinds that keep alerts or events from users while they exist.
var silencing = []string{access.KindMaintenance, "accepted-hole"}

// liftedByRemoval describes the protection that ends when a step removes or disables its context.
func liftedByRemoval(st *step) []string {
	if subjects.IsDevice(st.schema) {
		return []string{"the device is no longer monitored"}
	}
	for effect, kinds := range stopsWith {
		if slices.Contains(kinds, st.Kind) {
			return []string{effect}
		}
	}
	return nil
}

// lifted names the protections that a step removes, if it creates or changes a context.
func lifted(st *step) (lifts []string) {
	wasEnabled := st.present != nil && st.present.SettingNamed(enabled.Name).Bool()
	switch {
	case st.Kind == access.KindOverride && st.value(enabled).Equal(model.Bool(false)):
		lifts = append(lifts, "its check raises no alerts")
	case st.Kind == access.KindOverride:
	case wasEnabled && !st.isEnabled():
		lifts = liftedByRemoval(st)
	case slices.Contains(silencing, st.Kind):
		lifts = append(lifts, "it silences what it covers")
	}

	for _, it := range st.Items {
		before := effective(st.schema, it.field, it.Old.Value)
		after := effective(st.schema, it.field, it.New.Value)
		order := protective[it.Name]
		switch {
		case it.Sort != "":
		case it.Secret && it.New.IsNone():
			lifts = append(lifts, "the secret "+it.Name+" is cleared")
		case slices.Index(order, after.String()) > slices.Index(order, before.String()):
			lifts = append(lifts, fmt.Sprintf("%s becomes %s", it.Name, after))
		case slices.Contains(retentions, it.Name) && isShorter(after, before):
			lifts = append(lifts, fmt.Sprintf("%s becomes %s, so older data is deleted", it.Name, after))
		}
	}
	return lifts
}

func isShorter(retention, than model.Value) bool {
	if retention.Type() != model.TypeDuration || retention.Duration() == 0 {
		return false
	}
	return than.Duration() == 0 || retention.Duration() < than.Duration()
}

// canCommand reports whether the step leaves a definition that writes to equipment by itself.
func (st *step) canCommand() bool {
	isSet := func(name string) bool { return st.value(field{Name: name}).Text() != "" }
	return st.Kind == "task" || st.Kind == access.KindAlert && slices.ContainsFunc([]string{"on_raise", "on_clear", "on_escalate"}, isSet)
}

// changesBehaviour reports whether a step can change when a definition acts, or what it does.
func (st *step) changesBehaviour() bool {
	describing := []string{"description", "runbook", "message", "severity", "annotations", "keep_runs"}
	return st.Op == opCreate || slices.ContainsFunc(st.items(), func(it item) bool { return it.Sort == "" && !slices.Contains(describing, it.Name) })
}

package api

import (
	"context"
	"errors"
	"strings"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/auth"

	"google.golang.org/protobuf/types/known/structpb"
)

// An export without `secrets` hides secret settings, so a request for one is refused as if the
// setting did not exist. The hints below rest on this node's own kinds and reveal nothing about
// the owner.

const (
	secretsDetail = " is a secret setting, which crosses a link only if each export on the way has `secrets: true`"
	secretsHint   = "on each provider, run `banyan set /exports/NAME:secrets true`"
)

// givenSettings is a request or an edit with settings.
type givenSettings interface {
	GetSettings() map[string]*structpb.Value
	GetTexts() map[string]string
}

// hintSecret rewords the refusal of a setting, if that is a secret of a mounted context.
func (a *API) hintSecret(refusal *model.Error, path model.Path, kind, setting string) *model.Error {
	own, known := a.Router.Kinds[kind]
	if !known || !a.Router.Forward.Mounted(path) {
		return refusal
	}
	if i := own.Schema.SettingIndex(setting); i >= 0 && own.Schema.Settings[i].Secret && !own.Schema.Settings[i].Local {
		refusal.Detail = setting + secretsDetail
		refusal.Err = nil
		refusal.Remedy = secretsHint
	}
	return refusal
}

// hintSettings applies hintSecret to the given setting that a refusal calls unknown.
func (a *API) hintSettings(err error, path model.Path, kind string, given givenSettings) error {
	var refusal *model.Error
	if !errors.As(err, &refusal) {
		return err
	}
	code, subject := model.CodeOf(refusal)
	hint := func(name string) {
		unknown := code == model.CodeUnknownSetting && strings.HasSuffix(subject, ":"+name)
		if unknown || refusal.Kind == model.KindNotFound && refusal.Name == name {
			refusal = a.hintSecret(refusal, path, kind, name)
		}
	}
	for name := range given.GetSettings() {
		hint(name)
	}
	for name := range given.GetTexts() {
		hint(name)
	}
	return err
}

// hintEdits applies hintSettings to each refused edit of a batch.
func (a *API) hintEdits(ctx context.Context, err error, edits []*apiv1.Edit) error {
	var first *model.Error
	if !errors.As(err, &first) {
		return err
	}
	for _, refusal := range append([]*model.Error{first}, first.Also...) {
		if refusal.Edit < 1 || refusal.Edit > len(edits) {
			continue
		}
		edit := edits[refusal.Edit-1]
		if create := edit.GetCreate(); create != nil {
			_ = a.hintSettings(refusal, refusal.Path, create.GetKind(), create) // changes it in place
		} else if c, hidden := a.Router.Look(auth.CallerOf(ctx).Principal, "set", model.Address{Path: refusal.Path}); hidden == nil {
			_ = a.hintSettings(refusal, c.Path, c.Schema.Kind, edit.GetChange())
		}
	}
	return err
}

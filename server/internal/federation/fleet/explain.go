package fleet

import (
	"errors"
	"regexp"
	"strings"

	"banyan/internal/text/yamlfile"
	"banyan/model"
)

// Whatever an export hides appears not to exist, so a narrow export causes errors that seem to be
// about the file. The hints below are based on this node's own kinds, so they do not reveal whether
// the hidden item exists at the site.

const (
	exportRemedy  = "the site's export must include it with the right configure, and the assignment's author must have that right too"
	secretsRemedy = " is a secret setting, which crosses a link only if each export on the way has `secrets: true`; " +
		"on each provider, run `banyan set /exports/NAME:secrets true`"
)

var unknownSetting = regexp.MustCompile(`the kind (\S+) has no setting "(\w+)"`)

// secretIn returns the secret setting that an error text reports as unknown, or "".
func (f *Fleet) secretIn(text string) string {
	found := unknownSetting.FindStringSubmatch(text)
	if found == nil {
		return ""
	}
	return f.secretOf(found[1], found[2])
}

// secretRefused returns the secret setting that a site's refusal reports as unknown, or "".
func (f *Fleet) secretRefused(refusal *model.Error) string {
	code, subject := model.CodeOf(refusal)
	if code != model.CodeUnknownSetting {
		return ""
	}
	kind, setting, _ := strings.Cut(subject, ":")
	return f.secretOf(kind, setting)
}

// secretOf returns setting if it is a secret of the kind, and "" otherwise.
func (f *Fleet) secretOf(kindName, setting string) string {
	if kind, known := f.cfg.Kinds[kindName]; known {
		if at := kind.Schema.SettingIndex(setting); at >= 0 && kind.Schema.Settings[at].Secret {
			return setting
		}
	}
	return ""
}

// explainPlan rewords the problems of a file at one site.
func (f *Fleet) explainPlan(err error) error {
	var problems yamlfile.Problems
	if !errors.As(err, &problems) {
		return err
	}
	for i := range problems {
		p := &problems[i]
		if path, found := strings.CutSuffix(p.Text, " is to be created, and has no kind"); found {
			p.Text = path + " is not visible from here"
			p.Remedy = exportRemedy + "; if the site lacks it, add `kind:` to create it"
		} else if secret := f.secretIn(p.Text); secret != "" {
			p.Text = "the site's export probably lacks secrets"
			p.Remedy = secret + secretsRemedy
		}
	}
	return &model.Error{Kind: model.KindInvalid, Err: problems}
}

// explainRefusal adds the likely cause to a site's refusal of a batch.
func (f *Fleet) explainRefusal(err error) error {
	var refusal *model.Error
	if !errors.As(err, &refusal) {
		return err
	}
	explained := *refusal
	if secret := f.secretRefused(refusal); secret != "" {
		explained.Detail = "the site's export probably lacks secrets"
		explained.Err = nil
		explained.Remedy = secret + secretsRemedy
	} else if refusal.Kind == model.KindNotFound {
		explained.Remedy = exportRemedy
	}
	return &explained
}

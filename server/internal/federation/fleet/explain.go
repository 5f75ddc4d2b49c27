package fleet

import (
	"errors"
	"regexp"
	"strings"

	"banyan/model"
	"banyan/yamlfile"
)

// What an export hides looks as if it did not exist, so a narrow export causes errors that seem to
// be about the file. The hints below rest on this node's own kinds, and read the same whether or
// not the site has the thing.

const (
	exportRemedy  = "the site's export must include it with the right configure, and the assignment's author must have that right too"
	secretsRemedy = " is a secret setting, which crosses a link only if each export on the way has `secrets: true`; " +
		"on each provider, run `banyan set /exports/NAME:secrets true`"
)

var unknownSetting = regexp.MustCompile(`the kind (\S+) has no setting "(\w+)"`)

// secretIn returns the secret setting that a text calls unknown, or "".
func (f *Fleet) secretIn(text string) string {
	found := unknownSetting.FindStringSubmatch(text)
	if found == nil {
		return ""
	}
	return f.secretOf(found[1], found[2])
}

// secretRefused returns the secret setting that a site's refusal calls unknown, or "". An older site
// sends no code.
func (f *Fleet) secretRefused(refusal *model.Error) string {
	switch code, subject := model.CodeOf(refusal); code {
	case model.CodeUnknownSetting:
		kind, setting, _ := strings.Cut(subject, ":")
		return f.secretOf(kind, setting)
	case "":
		return f.secretIn(refusal.Error())
	}
	return ""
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

// explainPlan rewords the problems of a file at one site. The file has passed checkFile, so a
// context without a kind is one that every node starts with.
func (f *Fleet) explainPlan(err error) error {
	var problems yamlfile.Problems
	if !errors.As(err, &problems) {
		return err
	}
	for i := range problems {
		p := &problems[i]
		if path, found := strings.CutSuffix(p.Text, " is to be created, and has no kind"); found {
			p.Text = path + " is not visible from here"
			p.Remedy = exportRemedy + "; if it was removed at the site, add `kind:`"
		} else if secret := f.secretIn(p.Text); secret != "" {
			p.Text, p.Remedy = "the site's export probably lacks secrets", secret+secretsRemedy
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
	told := *refusal
	if secret := f.secretRefused(refusal); secret != "" {
		told.Detail = "the site's export probably lacks secrets"
		told.Err = nil
		told.Remedy = secret + secretsRemedy
	} else if refusal.Kind == model.KindNotFound {
		told.Remedy = exportRemedy
	}
	return &told
}

package cli

import (
	"strings"
	"testing"

	"banyan/model"
)

func TestErrorTextFollowsTheCode(t *testing.T) {
	t.Parallel()
	denied := &model.Error{Kind: model.KindDenied, Path: model.MustPath("/a"), Code: model.CodeNoRule, Detail: "new wording"}
	if got := ErrorText(denied); !strings.Contains(got, "banyan explain right") {
		t.Errorf("no hint in %q", got)
	}
	denied.Code, denied.Detail = model.CodeLocalOnly, "something else is needed"
	if got := ErrorText(denied); strings.Contains(got, "banyan explain right") {
		t.Errorf("the wording overruled the code: %q", got)
	}
	remote := model.HasChildrenError()
	remote.Node = "berlin"
	if got := ErrorText(remote); !strings.HasPrefix(got, "at berlin: it has children") {
		t.Errorf("got %q", got)
	}
}

package cli

import (
	"context"
	"slices"
	"strings"

	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

// CompleteCreation completes PATH KIND NAME=VALUE...
func (c *Invocation) CompleteCreation(cmd *cobra.Command, args []string, typed string) ([]cobra.Completion, cobra.ShellCompDirective) {
	if len(args) == 0 {
		return c.CompletePath(cmd, args, typed)
	}
	ctx, client, stop, ok := c.Completing(cmd.Context())
	if !ok {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	defer stop()

	var found []cobra.Completion
	directive := cobra.ShellCompDirectiveNoFileComp
	name, _, hasValue := strings.Cut(typed, "=")
	for _, kind := range client.kindsAt(ctx, args[0]) {
		switch {
		case !kind.GetCreatable():
		case len(args) == 1:
			found = append(found, cobra.CompletionWithDesc(kind.GetName(), Clean(kind.GetDescription())))
		case kind.GetName() != args[1]:
		case hasValue:
			for _, value := range client.valuesFor(ctx, kind, name) {
				found = append(found, name+"="+value)
			}
		default:
			found = settingNames(kind)
			directive |= cobra.ShellCompDirectiveNoSpace
		}
	}
	return beginningWith(typed, found), directive
}

// completeValue completes the value of the setting at an address.
func (c *Invocation) completeValue(cmd *cobra.Command, text, typed string) (found []cobra.Completion) {
	address, err := model.ParseAddress(text)
	if err != nil {
		return nil
	}
	ctx, client, stop, ok := c.Completing(cmd.Context())
	if !ok {
		return nil
	}
	defer stop()

	info, _ := client.Describe(ctx, address.Path) // without it, no kind matches
	for _, kind := range client.kindsAt(ctx, address.Path.String()) {
		if kind.GetName() == info.GetKind() {
			found = client.valuesFor(ctx, kind, address.Name)
		}
	}
	return beginningWith(typed, found)
}

func (client *Client) kindsAt(ctx context.Context, path string) []*apiv1.KindInfo {
	answer, _ := Ask(ctx, client, "list kinds", model.Address{}, client.Catalog.Kinds, &apiv1.KindsRequest{Path: path}) // a completion shows no error
	return answer.GetKinds()
}

func settingNames(kind *apiv1.KindInfo) (found []cobra.Completion) {
	for _, s := range kind.GetSettings() {
		if !ControlOf(kind, s.GetName()).GetInternal() {
			found = append(found, cobra.CompletionWithDesc(s.GetName()+"=", Clean(s.GetDescription())))
		}
	}
	return found
}

// valuesFor returns the choices of a setting, or the contexts that it may refer to.
func (client *Client) valuesFor(ctx context.Context, kind *apiv1.KindInfo, name string) (found []cobra.Completion) {
	isFlag := func(s *apiv1.ExportSetting) bool {
		return s.GetName() == name && s.GetType() == model.TypeBool.String()
	}
	if slices.ContainsFunc(kind.GetSettings(), isFlag) {
		return []cobra.Completion{"true", "false"}
	}

	control := ControlOf(kind, name)
	byName := control.GetSyntax() == string(model.SyntaxName)
	if len(control.GetKinds()) == 0 || control.GetSyntax() != "" && !byName {
		return control.GetChoices()
	}
	page, _ := Ask(ctx, client, "find", model.Address{}, client.Catalog.Find, &apiv1.FindRequest{Kinds: control.GetKinds()}) // a completion shows no error
	for _, e := range page.GetEntries() {
		path := e.GetPath()
		if byName {
			path = path[strings.LastIndexByte(path, '/')+1:]
		}
		found = append(found, cobra.CompletionWithDesc(path, Clean(e.GetLabel())))
	}
	return found
}

// ControlOf returns how a setting of a kind is entered, or nil.
func ControlOf(kind *apiv1.KindInfo, setting string) *apiv1.SettingControl {
	for _, c := range kind.GetForm() {
		if c.GetSetting() == setting {
			return c
		}
	}
	return nil
}

func beginningWith(typed string, all []cobra.Completion) []cobra.Completion {
	return slices.DeleteFunc(all, func(completion cobra.Completion) bool { return !strings.HasPrefix(completion, typed) })
}

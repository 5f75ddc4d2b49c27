package cli

import (
	"errors"
	"path"
	"slices"
	"strconv"
	"strings"

	"banyan/model"

	"github.com/spf13/cobra"
)

// synonyms are words that other programs use for a command, with the names that it has here.
var synonyms = map[string][]string{
	"list": {"ls", "devices"}, "hosts": {"devices"}, "show": {"get"}, "describe": {"get"}, "delete": {"remove"}, "rm": {"remove"},
	"create": {"add"}, "new": {"add"}, "monitor": {"add"}, "edit": {"set"}, "rename": {"move"}, "mv": {"move"},
	"search": {"find"}, "logs": {"events"}, "start": {"serve"}, "scan": {"discover"},
}

// hintFor returns what to try after a common mistake, or "". It queries no node, so its hints do not
// reveal whether a context is hidden or does not exist.
func hintFor(cmd *cobra.Command, err error) string {
	args := cmd.Flags().Args()
	if usage, ok := errors.AsType[UsageError](err); ok {
		return usageHint(cmd, args, usage.Text)
	}

	e, is := err.(*model.Error) //nolint:errorlint // a wrapper has its own advice
	switch {
	case !is || e.Path.IsRoot():
		return ""
	case cmd.CommandPath() == "banyan create":
		return createHint(args[1], e)
	case e.Kind != model.KindNotFound || e.Remedy != "":
		return ""
	case !slices.ContainsFunc(args, func(arg string) bool { return strings.HasPrefix(arg, e.Path.String()) }):
		return "" // the user did not type this path
	case e.Name != "":
		return "`banyan get " + e.Path.String() + "` lists its settings, variables and functions."
	case e.Path.Depth() > 2:
		return "`banyan ls " + e.Path.Parent().String() + "` lists what is there. A variable or setting follows a colon, as in PATH:" + e.Path.Base() + "."
	}
	return "`banyan find " + e.Path.Base() + "` searches by name, and `banyan devices` lists all devices."
}

func usageHint(cmd *cobra.Command, args []string, text string) string {
	takesSettings := strings.Contains(cmd.Use, "NAME=VALUE")
	flag, unknownFlag := strings.CutPrefix(text, "unknown flag: --")
	switch {
	case unknownFlag && takesSettings:
		return "If that is a setting, write " + strings.ReplaceAll(flag, "-", "_") + "=VALUE."
	case len(args) == 0:
		return ""
	case strings.HasPrefix(text, "unknown command"):
		return commandHint(cmd, args[0])
	case strings.HasSuffix(text, "is not NAME=VALUE") && cmd.Name() == "create":
		return "Name each setting, as in url=https://example.com/, or let `banyan add ADDRESS` choose them."
	case strings.HasSuffix(text, "write PATH:NAME"):
		return "`banyan get " + args[0] + "` lists the names that can follow the colon."
	}

	for i, arg := range args {
		typed, _, _ := strings.Cut(arg, ":")
		if !strings.HasPrefix(text, "path "+strconv.Quote(typed)) {
			continue
		}
		if i == 1 && cmd.Name() == "get" && model.CheckName(arg) == nil {
			return "A variable or setting follows its path after a colon, as in PATH:" + arg + "."
		}
		return pathHint(typed, arg[len(typed):])
	}
	return ""
}

func commandHint(cmd *cobra.Command, typed string) string {
	var names []string
	for _, below := range cmd.Commands() {
		if slices.Contains(synonyms[typed], below.Name()) {
			names = append(names, below.Name())
		}
	}
	if len(names) == 0 {
		cmd.SuggestionsMinimumDistance = 2
		names = cmd.SuggestionsFor(typed)
	}
	if len(names) == 0 {
		return ""
	}

	prefix := "`" + cmd.CommandPath() + " "
	return "Did you mean " + prefix + strings.Join(names, "` or "+prefix) + "`?"
}

// pathHint corrects an invalid path. rest is what followed it, from the colon on.
func pathHint(typed, rest string) string {
	cleaned, err := model.ParsePath(path.Clean("/" + typed))
	switch {
	case strings.HasPrefix(rest, "://"):
		return "`banyan add URL` monitors a URL, and `banyan devices` lists the paths of devices."
	case strings.Contains(typed, " "):
		return "Write - for a space in a name. A label can have any text."
	case err != nil || cleaned.IsRoot():
		return ""
	case strings.Contains(typed, "/") || typed == "devices":
		return "Did you mean " + cleaned.String() + rest + "?"
	}
	return "A device has a path like /devices/" + typed + rest + ". `banyan find " + typed + "` searches by name."
}

func createHint(kind string, e *model.Error) string {
	switch {
	case e.Kind == model.KindExists:
		return "Choose another name, or change it with `banyan set " + e.Path.String() + " NAME=VALUE`."
	case model.CheckName(kind) != nil || strings.Contains(e.Detail, "has no kind"):
		return "The word after the path is the kind. `banyan kinds` lists them, and `banyan add ADDRESS` chooses one."
	}
	return ""
}

package cli

import (
	"banyan/model"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// AcceptDays lets all duration flags of a command and its subcommands take days and weeks.
func AcceptDays(cmd *cobra.Command) {
	widen := func(f *pflag.Flag) {
		if f.Value.Type() != "duration" {
			return
		}
		f.Value = longDuration{f.Value}
		if f.DefValue == "0s" {
			f.DefValue = "0" // help omits a default of "0" for any flag type
		}
	}
	cmd.Flags().VisitAll(widen)
	cmd.PersistentFlags().VisitAll(widen)
	for _, sub := range cmd.Commands() {
		AcceptDays(sub)
	}
}

// longDuration is a duration flag that is spelled like a duration setting.
type longDuration struct{ pflag.Value }

func (d longDuration) Set(text string) error {
	parsed, err := model.ParseDuration(text)
	if err != nil {
		return err
	}
	return d.Value.Set(parsed.String())
}

package collection

import (
	"fmt"
	"os"
	"strings"

	"banyan/cmd/banyan/internal/cli"
	"banyan/cmd/banyan/internal/zabbixtemplate"
	"banyan/devices/snmptrap"
	"banyan/model"
	"banyan/server"

	"github.com/spf13/cobra"
)

func newImportZabbixTemplate(c *cli.Invocation) *cobra.Command {
	o := zabbixtemplate.Options{Macros: map[string]string{}, Check: func(name string, source []byte) error {
		_, err := server.CheckProfile(name+".yaml", source)
		return err
	}}
	var macros []string
	var mibs string
	cmd := &cobra.Command{
		Use:   "zabbix-template FILE",
		Short: "Convert Zabbix SNMP and agent templates into profiles",
		Long: `Convert an export of Zabbix templates, as YAML, XML or JSON, into device profiles with checks,
and print them as a settings file for "banyan apply". - reads standard input. What is left out
or works differently is reported on standard error, with its line.`,
		Example: `  banyan import zabbix-template template.yaml > profile.yaml
  banyan import zabbix-template ups.xml --name ups-hall --macro '{$TEMP.MAX}=35'`,
		Args: cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			for _, text := range macros {
				name, value, err := zabbixtemplate.CutMacro(text)
				if err != nil {
					return err
				}
				o.Macros[name] = value
			}
			if mibs != "" {
				if _, err := os.ReadDir(mibs); err != nil {
					return &model.Error{Kind: model.KindNotFound, Err: err, Remedy: "give --mibs a folder of MIB modules"}
				}
				o.OID = snmptrap.MIBsIn(mibs).OID
			}
			return importZabbixTemplate(c, args[0], o)
		},
	}
	cmd.Flags().StringVar(&o.Name, "name", "", "the `NAME` of the profile (default: zabbix- and that of the template)")
	cmd.Flags().StringArrayVar(&macros, "macro", nil, "`{$NAME}=VALUE` for a macro, or @NAME=PATTERN for a global regular expression; repeatable")
	cmd.Flags().StringArrayVar(&o.Secrets, "secret-macro", nil, "treat the macro `{$NAME}` as secret: each device gives its value in secret_macros; repeatable")
	cmd.Flags().StringVar(&mibs, "mibs", "", "a `FOLDER` of MIB modules, for OIDs that are written as names")
	cmd.Flags().BoolVar(&o.Disabled, "disabled", false, "also convert the items and discovery rules that the template disables")
	return cmd
}

func importZabbixTemplate(c *cli.Invocation, file string, o zabbixtemplate.Options) error {
	source, err := c.ReadFile(file)
	if model.KindOf(err) == model.KindNotFound {
		return &model.Error{Kind: model.KindNotFound, Detail: file + " cannot be opened", Remedy: "name an export of Zabbix templates, or - for standard input"}
	} else if err != nil {
		return err
	}
	result, err := zabbixtemplate.Convert(file, source, o)
	if err != nil {
		return &model.Error{Kind: model.KindInvalid, Detail: "the export", Err: err}
	}
	var notes strings.Builder
	for _, note := range result.Notes {
		fmt.Fprintf(&notes, "%s:%d: %s\n", file, note.Line, note.Text)
	}
	_, _ = fmt.Fprint(c.Errs, notes.String())
	if len(result.Profiles) == 0 {
		return model.Errorf(model.KindInvalid, "no template was converted")
	}
	_, err = c.Out.Write(result.File())
	return err
}

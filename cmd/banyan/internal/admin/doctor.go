package admin

import (
	"context"
	"errors"
	"path/filepath"

	"banyan/cmd/banyan/internal/cli"
	"banyan/internal/doctor"
	"banyan/model"

	"github.com/spf13/cobra"
)

// errCheckFailed makes the exit code 1 after the findings have been printed.
var errCheckFailed = errors.New("a check failed: see above")

func newDoctor(c *cli.Invocation) *cobra.Command {
	var dir, config, probed string
	cmd := &cobra.Command{
		Use:   "doctor [PATH | --dir DIR | --config FILE]",
		Short: "Run health checks",
		Long: `Check a node and its host: free disk space, key permissions, clock, versions, resource
limits, certificates, ports, database, backups, links and devices. Each problem comes with a
hint.

By default the running node is queried. PATH is the mount point of another node, whose export
must include /system and grant configure. --dir checks a local data directory, whether or not
its node is running. The exit code is 1 if a check fails; warnings leave it at 0.`,
		Example: `  banyan doctor
  banyan doctor --json
  banyan doctor /regions/north/sites/berlin
  banyan doctor --dir /var/lib/banyan`,
		Args:              cobra.MaximumNArgs(1),
		ValidArgsFunction: c.CompletePath,
		RunE: func(cmd *cobra.Command, args []string) error {
			if probed != "" {
				writeProbe(probed)
				return nil
			}
			if dir != "" && config != "" {
				return cli.Usagef(cmd, "give --dir or --config, not both")
			}
			if len(args) > 0 && dir+config != "" {
				return cli.Usagef(cmd, "PATH names a running node; it cannot be combined with --dir or --config")
			}
			node, err := cli.ParsePath(cmd, args)
			if err != nil {
				return err
			}
			var found []doctor.Finding
			switch {
			case dir != "":
				found, err = CheckLocal(cmd.Context(), filepath.Join(dir, configName), probeDisk)
			case config != "":
				found, err = CheckLocal(cmd.Context(), config, probeDisk)
			default:
				found, err = checkRemote(cmd.Context(), c, node)
			}
			if err != nil {
				return err
			}
			return printFindings(c, found)
		},
	}
	cmd.Flags().StringVar(&dir, "dir", "", "data directory created by banyan init")
	cmd.Flags().StringVar(&config, "config", "", "node configuration file")
	cmd.Flags().StringVar(&probed, probeFlag, "", "only make a test write in this directory")
	_ = cmd.Flags().MarkHidden(probeFlag) // the flag exists
	return cmd
}

// checkRemote runs the checks on the node that is mounted at root.
func checkRemote(ctx context.Context, c *cli.Invocation, root model.Path) ([]doctor.Finding, error) {
	system, err := root.Child("system")
	if err != nil {
		return nil, err
	}
	ctx, client, stop, err := c.Connect(ctx)
	if err != nil {
		return nil, err
	}
	defer stop()
	answer, err := client.Call(ctx, model.Address{Path: system, Name: "doctor"}, cli.Named{})
	if err != nil {
		return nil, err
	}
	for _, r := range answer.GetResults() {
		if r.GetName() == "checks" {
			return findingsOf(cli.ValueJSON(r.GetType(), r.GetValue()))
		}
	}
	return nil, model.Errorf(model.KindUnsupported, "the node returned no health checks")
}

// findingsOf decodes a node's table: the columns check, state, detail and remedy. A newer version may
// add more.
func findingsOf(raw []byte) ([]doctor.Finding, error) {
	value, err := model.DecodeJSON(model.TypeTable, raw)
	if err != nil {
		return nil, err
	}
	var found []doctor.Finding
	for _, row := range value.Table().Rows {
		if len(row) < 4 {
			return nil, model.Errorf(model.KindCorrupt, "the node's table has %d columns", len(row))
		}
		found = append(found, doctor.Finding{Check: row[0].Text(), State: doctor.State(row[1].Text()), Detail: row[2].Text(), Remedy: row[3].Text()})
	}
	return found, nil
}

func printFindings(c *cli.Invocation, found []doctor.Finding) error {
	worst := doctor.Worst(found)
	if c.JSON {
		form := struct {
			State  string            `json:"state"`
			Checks []cli.FindingJSON `json:"checks"`
		}{State: string(worst), Checks: []cli.FindingJSON{}}
		for _, f := range found {
			form.Checks = append(form.Checks, cli.FindingJSON{Check: f.Check, State: string(f.State), Detail: f.Detail, Remedy: f.Remedy})
		}
		if err := c.PrintJSON(form); err != nil {
			return err
		}
	} else {
		t := &cli.Table{}
		for _, f := range found {
			detail := f.Detail
			if f.Remedy != "" {
				detail += ": " + f.Remedy
			}
			t.Add(string(f.State), f.Check, detail)
		}
		if err := t.Write(c.Out); err != nil {
			return err
		}
	}
	if worst == doctor.Failed {
		return errCheckFailed
	}
	return nil
}

package collection

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"strings"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/structpb"
)

// addTimeout is the default of --timeout. A node tries an address for up to a minute.
const addTimeout = 90 * time.Second

// addFlags holds the flags of add.
type addFlags struct {
	folder, kind, name, label string
	dryRun                    bool
	named                     cli.NamedFlags
}

// proposal is a device that a node proposes, as --json shows it.
type proposal struct {
	Path     string            `json:"path"`
	Label    string            `json:"label"`
	Kind     string            `json:"kind"`
	Settings map[string]string `json:"settings"` // without those that were given
	Profiles []string          `json:"profiles"`
	Checks   []string          `json:"checks"`
	Problem  string            `json:"problem,omitempty"`
	Created  bool              `json:"created"`
}

func newAdd(c *cli.Invocation) *cobra.Command {
	var f addFlags
	cmd := &cobra.Command{
		Use:   "add ADDRESS [NAME=VALUE]...",
		Short: "Add a website, server or switch by its address",
		Long: `Have the node try one address, and add the device that fits best: a Prometheus exporter, an
SNMP agent, a website, a TCP port, or a host that answers pings. ADDRESS is a URL, or a host
name or IP address with an optional port.

NAME=VALUE gives a setting, and only kinds that have it are tried. Nothing is added if nothing
answers, or if such a device exists already and --name is not given. "banyan create" adds a
device of any kind without trying it.`,
		Example: `  banyan add https://shop.example.com/
  banyan add web1.example.com:9100
  echo "$COMMUNITY" | banyan add 10.2.0.1 --stdin community --at /sites/berlin/devices
  banyan add 10.2.0.7 --kind ping --name hall/gate --dry-run`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if !cmd.Flags().Changed("timeout") {
				c.Timeout = addTimeout
			}
			folder, err := cli.ParsePath(cmd, []string{f.folder})
			if err != nil {
				return err
			}
			hints, err := f.named.Read(c, cmd, args[1:])
			if err != nil {
				return err
			}
			if len(hints.Values) > 0 {
				return cli.Usagef(cmd, "write settings as NAME=VALUE")
			}
			return f.add(cmd.Context(), c, folder, args[0], hints.Texts)
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&f.folder, "at", "/devices", "devices folder of the node that monitors the address")
	flags.StringVar(&f.kind, "kind", "", "try only this `KIND`: http, ping, prometheus, snmp or tcp")
	flags.StringVar(&f.name, "name", "", "`NAME` or FOLDER/NAME of the device (default the name that it reports, or its host)")
	flags.StringVar(&f.label, "label", "", "display name (any Unicode text)")
	flags.StringVar(&f.named.Secret, "stdin", "", "`NAME` of a setting to read from standard input")
	flags.BoolVar(&f.dryRun, "dry-run", false, "show what would be added")
	cli.CompleteWords(cmd, "kind", "http", "ping", "prometheus", "snmp", "tcp")
	_ = cmd.RegisterFlagCompletionFunc("at", c.CompletePath)
	return cmd
}

func (f *addFlags) add(ctx context.Context, c *cli.Invocation, folder model.Path, address string, hints map[string]string) error {
	ctx, client, stop, err := c.Connect(ctx)
	if err != nil {
		return err
	}
	defer stop()
	found, err := f.propose(ctx, c, client, folder, address, hints)
	if err != nil {
		return err
	}
	for row := 1; row < len(found.Rows); row++ {
		c.Note("It also answers as %[1]s: choose that with --kind %[1]s.", cli.Clean(found.Cell(row, "kind")))
	}
	if device := found.Cell(0, "device"); strings.HasPrefix(device, "/") && f.name == "" {
		return &model.Error{Kind: model.KindExists, Op: "add", Detail: device + " monitors it already", Remedy: "to add it again, give --name"}
	}

	path, err := model.ParsePath(folder.String() + "/" + cmp.Or(f.name, found.Cell(0, "name")))
	if err != nil {
		return err
	}
	list := func(column string) []string {
		return strings.Fields(strings.ReplaceAll(found.Cell(0, column), ",", " "))
	}
	p := proposal{
		Path: path.String(), Label: f.label, Kind: found.Cell(0, "kind"),
		Profiles: list("profile"), Checks: list("checks"), Problem: found.Cell(0, "problem"), Created: !f.dryRun,
	}
	if f.name == "" {
		p.Label = cmp.Or(f.label, found.Cell(0, "label"))
	}
	if err := json.Unmarshal([]byte(found.Cell(0, "settings")), &p.Settings); err != nil {
		return fmt.Errorf("reading the proposed settings: %w", err)
	}

	if p.Created {
		maps.Copy(hints, p.Settings)
		request := &apiv1.CreateRequest{Path: p.Path, Kind: p.Kind, Label: p.Label, Texts: hints}
		if _, err := cli.Ask(ctx, client, "create", model.Address{Path: path}, client.Trees.Create, request); err != nil {
			return err
		}
	}
	return p.print(c, found.Cell(0, "address"))
}

// propose returns the node's proposals, and fails if it has none.
func (f *addFlags) propose(ctx context.Context, c *cli.Invocation, client *cli.Client, folder model.Path, address string, hints map[string]string) (*cli.ResultTable, error) {
	table, err := hintsTable(hints)
	if err != nil {
		return nil, err
	}
	given := cli.Named{Texts: cli.Texts("address", address, "kind", f.kind), Values: map[string]*structpb.Value{"hints": table}}
	answer, err := client.Call(ctx, model.Address{Path: folder, Name: "propose"}, given)
	if model.KindOf(err) == model.KindNotFound {
		return nil, fmt.Errorf("%w (--at must be the folder devices of a node, where you may create devices; for a tenant, use `banyan create`)", err)
	}
	if err != nil {
		return nil, err
	}

	if found := cli.TableOf(answer, "found"); len(found.Rows) > 0 {
		return &found, nil
	}
	tried := cli.TableOf(answer, "tried")
	if err := tried.Print(tried.Names...).Write(c.Errs); err != nil {
		return nil, err
	}
	return nil, &model.Error{
		Kind: model.KindNotFound, Op: "add", Detail: "nothing answers at " + address,
		Remedy: "check the address, and for SNMP give community=TEXT; `banyan create` adds a device that is down",
	}
}

func (p *proposal) print(c *cli.Invocation, address string) error {
	if c.JSON {
		return c.PrintJSON(p)
	}

	t := &cli.Table{}
	if p.Created {
		t.Add("added", p.Path)
	} else {
		t.Add("would add", p.Path)
	}
	t.Add("kind", p.Kind)
	t.Add("address", address)
	if expected := cmp.Or(p.Settings["expect"], p.Settings["expect_pattern"]); expected != "" {
		t.Add("expects", expected)
	}
	if len(p.Profiles) > 0 {
		t.Add("profile", strings.Join(p.Profiles, ", "))
	}
	t.Add("checks", strings.Join(append([]string{"availability"}, p.Checks...), ", "))
	if p.Problem != "" {
		t.Add("problem", p.Problem)
	}
	return t.Write(c.Out)
}

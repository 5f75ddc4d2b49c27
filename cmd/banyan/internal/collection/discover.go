package collection

import (
	"context"
	"fmt"
	"os"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
	"golang.org/x/term"
	"google.golang.org/protobuf/types/known/structpb"
)

// discoverTimeout is the default of --timeout. Scanning a /20 without devices takes about two
// minutes.
const discoverTimeout = 10 * time.Minute

// discoverFlags holds the flags of discover.
type discoverFlags struct {
	folder         string
	kinds          string
	hints          []string
	stdin          string
	create         string
	addressTimeout time.Duration

	machines bool
}

func newDiscover(c *cli.Invocation) *cobra.Command {
	var d discoverFlags
	cmd := &cobra.Command{
		Use:   "discover SUBNET",
		Short: "Discover devices in a subnet",
		Long: `Scan a subnet from the node and list the devices that answer. SUBNET is a comma-separated
list of prefixes, ranges and addresses, with at most 4096 addresses in total.

--hint gives a setting to use for every address; pass secrets with --stdin to keep them out
of the process list. --create adds each new device to the tree. When interrupted, or up to
2 s before --timeout (default 10m), the command ends with the devices found so far.

Each address is tried as "banyan add" does, and each machine gets one row with the best way to
monitor it. SUBNET may also hold host names and URLs, hints are SNMP settings, and --create leaves
out the machines that a device monitors already. With --kinds or --machines=false, each driver
looks for its own kind instead, and a machine is listed once for each kind that answers.`,
		Example: `  banyan discover 10.0.0.0/24
  banyan discover "$(cat websites.txt)" --create /devices/web
  banyan discover 10.0.0.0/24 --kinds snmp --hint community=public
  echo "$COMMUNITY" | banyan discover 10.0.0.0/22 --stdin community --create /devices/hall
  banyan discover 10.0.5.0/24 --kinds bacnet
  banyan discover 192.168.7.1-192.168.7.40 --at /sites/berlin/devices`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if !cmd.Flags().Changed("timeout") {
				c.Timeout = discoverTimeout
			}
			folder, err := cli.ParsePath(cmd, []string{d.folder})
			if err != nil {
				return err
			}
			if d.kinds != "" && !cmd.Flags().Changed("machines") {
				d.machines = false
			}
			given, err := d.arguments(c, cmd, args[0])
			if err != nil {
				return err
			}
			if d.machines {
				err = discover(cmd.Context(), c, model.Address{Path: folder, Name: "scan"}, given, printMachines)
			} else {
				err = discover(cmd.Context(), c, model.Address{Path: folder, Name: "discover"}, given, printDiscovered)
			}
			if err == nil && d.kinds == "" && !c.JSON {
				c.Note("To find building controllers, which takes a broadcast, add --kinds bacnet.")
			}
			return err
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&d.folder, "at", "/devices", "devices folder of the node that runs the scan")
	flags.StringVar(&d.kinds, "kinds", "", "look only for these comma-separated device kinds")
	flags.StringArrayVar(&d.hints, "hint", nil, "setting to use for every address, as `NAME=VALUE`")
	flags.StringVar(&d.stdin, "stdin", "", "`NAME` of a hint to read from standard input")
	flags.StringVar(&d.create, "create", "", "create devices below this `PATH` on the scanning node")
	flags.DurationVar(&d.addressTimeout, "each", 0, "timeout per address (default 2s)")
	flags.BoolVar(&d.machines, "machines", true, "without --kinds: find all that \"banyan add\" recognises, with one row for each machine")
	return cmd
}

// arguments returns the arguments for the function discover, or for scan.
func (d *discoverFlags) arguments(c *cli.Invocation, cmd *cobra.Command, subnet string) (cli.Named, error) {
	given := cli.Named{Texts: map[string]string{"subnet": subnet}, Values: map[string]*structpb.Value{}}
	switch {
	case d.machines && d.kinds != "":
		return given, cli.Usagef(cmd, "--machines chooses the kind itself: leave out --kinds")
	case d.machines:
		given.Texts = map[string]string{"addresses": subnet}
	case d.kinds != "":
		given.Texts["kinds"] = d.kinds
	}
	if d.addressTimeout != 0 {
		given.Texts["timeout"] = d.addressTimeout.String()
	}
	if d.create != "" {
		given.Texts["create"], given.Texts["under"] = "true", d.create
	}
	hints, err := cli.ParseNamed(d.hints)
	if err != nil || len(hints.Values) > 0 {
		return given, cli.Usagef(cmd, "--hint is NAME=VALUE")
	}
	if d.stdin != "" {
		if hints.Has(d.stdin) {
			return given, cli.Usagef(cmd, "the hint %s is given twice", d.stdin)
		}
		if hints.Texts[d.stdin], err = c.ReadInput(); err != nil {
			return given, err
		}
	}
	if len(hints.Texts) == 0 {
		return given, nil
	}
	given.Values["hints"], err = hintsTable(hints.Texts)
	return given, err
}

// hintsTable returns settings as the table that the functions of /devices take.
func hintsTable(texts map[string]string) (*structpb.Value, error) {
	var rows []any
	for name, text := range texts {
		rows = append(rows, []any{name, text})
	}
	column := func(name string) any { return map[string]any{"name": name, "type": "string"} }
	return structpb.NewValue(map[string]any{"columns": []any{column("name"), column("value")}, "rows": rows})
}

// discover calls the function discover or scan, and prints its result with show.
func discover(interrupted context.Context, c *cli.Invocation, address model.Address, given cli.Named, show func(*cli.Invocation, *apiv1.CallResponse) error) error {
	// The first interrupt cancels the scan but waits for its results; a second one ends the program.
	ctx, client, stop, err := c.Connect(context.WithoutCancel(interrupted))
	if err != nil {
		return err
	}
	defer stop()
	folder := address.Path
	defer context.AfterFunc(interrupted, func() {
		_, _ = client.Call(ctx, model.Address{Path: folder, Name: "cancel_discovery"}, cli.Named{})
	})()
	if err := client.Authenticate(ctx, false); err != nil {
		return cli.LoginError("call", address, err)
	}
	clear := showProgress(ctx, c, client, folder)
	answer, err := client.Call(ctx, address, given)
	clear()
	if err != nil {
		return err
	}
	if c.JSON {
		return c.PrintResults(address, answer)
	}
	return show(c, answer)
}

// showProgress shows a progress line on a terminal. The returned function stops and clears it.
func showProgress(ctx context.Context, c *cli.Invocation, client *cli.Client, folder model.Path) (clear func()) {
	file, isFile := c.Errs.(*os.File)
	if !isFile || !term.IsTerminal(int(file.Fd())) {
		return func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		var addresses []string
		for _, name := range []string{"done", "total", "found"} {
			addresses = append(addresses, model.Address{Path: folder, Name: "discovery_" + name}.String())
		}
		stream, err := client.Trees.Watch(client.Prove(ctx), &apiv1.WatchRequest{Addresses: addresses})
		if err != nil {
			return
		}
		defer stream.Close()
		latest := map[string]string{}
		for stream.Receive() {
			for _, r := range stream.Msg().GetReadings() {
				latest[r.GetName()] = cli.ValueText(r.GetType(), r.GetValue())
			}
			_, _ = fmt.Fprintf(file, "\r\x1b[K%s of %s addresses scanned, %s found ", cli.Clean(latest["discovery_done"]), cli.Clean(latest["discovery_total"]), cli.Clean(latest["discovery_found"]))
		}
	}()
	return func() {
		cancel()
		<-done
		_, _ = fmt.Fprint(file, "\r\x1b[K")
	}
}

// printDiscovered prints the devices that were found, and why the scan ended if it is incomplete.
func printDiscovered(c *cli.Invocation, answer *apiv1.CallResponse) error {
	found := cli.TableOf(answer, "found")
	t := &cli.Table{}
	if len(found.Rows) > 0 {
		t.Add("ADDRESS", "KIND", "PROFILE", "NAME", "DEVICE", "DESCRIPTION")
	}

	place := func(row int) string { return found.Cell(row, "kind") + " " + found.Cell(row, "address") }
	devicesAt := map[string]int{}
	for row := range found.Rows {
		devicesAt[place(row)]++
	}

	for row := range found.Rows {
		description := found.Cell(row, "description")
		switch problem := found.Cell(row, "problem"); {
		case problem != "" && devicesAt[place(row)] > 1: // only the description tells them apart
			description += ": " + problem
		case problem != "":
			description = problem
		}
		t.Add(found.Cell(row, "address"), found.Cell(row, "kind"), found.Cell(row, "profile"), found.Cell(row, "name"), found.Cell(row, "device"), description)
	}
	if err := t.Write(c.Out); err != nil {
		return err
	}
	if problems := cli.Result(answer, "problems"); problems != "" {
		c.Note("The scan was incomplete: %s", cli.Clean(problems))
	}
	noteEnd(c, answer, fmt.Sprintf("%d devices", len(found.Rows)))
	return nil
}

// noteEnd says what a complete scan has found, or else why it ended.
func noteEnd(c *cli.Invocation, answer *apiv1.CallResponse, found string) {
	switch ended := cli.Result(answer, "ended"); ended {
	case "complete":
		c.Note("Scanned %s addresses and found %s.", cli.Clean(cli.Result(answer, "done")), found)
	case "deadline":
		c.Note("Timed out after %s of %s addresses; raise --timeout.", cli.Clean(cli.Result(answer, "done")), cli.Clean(cli.Result(answer, "total")))
	default:
		c.Note("Ended after %s of %s addresses: %s.", cli.Clean(cli.Result(answer, "done")), cli.Clean(cli.Result(answer, "total")), cli.Clean(ended))
	}
}

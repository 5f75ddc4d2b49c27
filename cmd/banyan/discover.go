package main

import (
	"context"
	"fmt"
	"os"
	"time"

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
	at     string
	kinds  string
	hints  []string
	stdin  string
	create string
	each   time.Duration
}

func newDiscover(c *cli) *cobra.Command {
	var d discoverFlags
	cmd := &cobra.Command{
		Use:   "discover SUBNET",
		Short: "Discover devices in a subnet",
		Long: `Scan a subnet from the node and list the devices that answer. SUBNET is a comma-separated
list of prefixes, ranges and addresses, with at most 4096 addresses in total.

--hint gives a setting to use for every address; pass secrets with --stdin to keep them out
of the process list. --create adds each new device to the tree. When interrupted, or after
--timeout (default 10m), the command ends with the devices found so far.`,
		Example: `  banyan discover 10.0.0.0/24 --kinds snmp --hint community=public
  echo "$COMMUNITY" | banyan discover 10.0.0.0/22 --stdin community --create /devices/hall
  banyan discover 10.0.5.0/24 --kinds bacnet
  banyan discover 192.168.7.1-192.168.7.40 --at /sites/berlin/devices`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if !cmd.Flags().Changed("timeout") {
				c.timeout = discoverTimeout
			}
			at, err := parsePath(cmd, []string{d.at})
			if err != nil {
				return err
			}
			given, err := d.arguments(c, cmd, args[0])
			if err != nil {
				return err
			}
			if err = c.discover(cmd.Context(), at, given); err == nil && d.kinds == "" && !c.json {
				c.note("To find building controllers, which takes a broadcast, add --kinds bacnet.")
			}
			return err
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&d.at, "at", "/devices", "devices folder of the node that runs the scan")
	flags.StringVar(&d.kinds, "kinds", "", "comma-separated device kinds (default all discoverable kinds except bacnet)")
	flags.StringArrayVar(&d.hints, "hint", nil, "setting to use for every address, as `NAME=VALUE`")
	flags.StringVar(&d.stdin, "stdin", "", "`NAME` of a hint to read from standard input")
	flags.StringVar(&d.create, "create", "", "create devices below this `PATH` on the scanning node")
	flags.DurationVar(&d.each, "each", 0, "timeout per address (default 2s)")
	return cmd
}

// arguments returns the arguments for the function discover.
func (d *discoverFlags) arguments(c *cli, cmd *cobra.Command, subnet string) (named, error) {
	given := named{texts: map[string]string{"subnet": subnet}, values: map[string]*structpb.Value{}}
	if d.kinds != "" {
		given.texts["kinds"] = d.kinds
	}
	if d.each != 0 {
		given.texts["timeout"] = d.each.String()
	}
	if d.create != "" {
		given.texts["create"], given.texts["under"] = "true", d.create
	}
	hints, err := parseNamed(d.hints)
	if err != nil || len(hints.values) > 0 {
		return given, usagef(cmd, "--hint is NAME=VALUE")
	}
	if d.stdin != "" {
		if hints.has(d.stdin) {
			return given, usagef(cmd, "the hint %s is given twice", d.stdin)
		}
		if hints.texts[d.stdin], err = c.readInput(); err != nil {
			return given, err
		}
	}
	if len(hints.texts) == 0 {
		return given, nil
	}
	var rows []any
	for name, text := range hints.texts {
		rows = append(rows, []any{name, text})
	}
	column := func(name string) any { return map[string]any{"name": name, "type": "string"} }
	given.values["hints"], err = structpb.NewValue(map[string]any{"columns": []any{column("name"), column("value")}, "rows": rows})
	return given, err
}

func (c *cli) discover(interrupted context.Context, at model.Path, given named) error {
	// The first interrupt cancels the scan but waits for its results; a second one ends the program.
	ctx, node, stop, err := c.connect(context.WithoutCancel(interrupted))
	if err != nil {
		return err
	}
	defer stop()
	address := model.Address{Path: at, Name: "discover"}
	defer context.AfterFunc(interrupted, func() {
		_, _ = node.call(ctx, model.Address{Path: at, Name: "cancel_discovery"}, named{})
	})()
	if err := node.authenticate(ctx, false); err != nil {
		return loginError("call", address, err)
	}
	clear := c.showProgress(ctx, node, at)
	answer, err := node.call(ctx, address, given)
	clear()
	if err != nil {
		return err
	}
	if c.json {
		return c.printResults(address, answer)
	}
	return c.printDiscovered(answer)
}

// showProgress shows a progress line on a terminal. The returned function stops and clears it.
func (c *cli) showProgress(ctx context.Context, node *client, at model.Path) (clear func()) {
	file, isFile := c.errs.(*os.File)
	if !isFile || !term.IsTerminal(int(file.Fd())) {
		return func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		var addresses []string
		for _, name := range []string{"done", "total", "found"} {
			addresses = append(addresses, model.Address{Path: at, Name: "discovery_" + name}.String())
		}
		stream, err := node.trees.Watch(node.prove(ctx), &apiv1.WatchRequest{Addresses: addresses})
		if err != nil {
			return
		}
		defer stream.Close()
		now := map[string]string{}
		for stream.Receive() {
			for _, r := range stream.Msg().GetReadings() {
				now[r.GetName()] = valueText(r.GetType(), r.GetValue())
			}
			_, _ = fmt.Fprintf(file, "\r\x1b[K%s of %s addresses scanned, %s found ", clean(now["discovery_done"]), clean(now["discovery_total"]), clean(now["discovery_found"]))
		}
	}()
	return func() {
		cancel()
		<-done
		_, _ = fmt.Fprint(file, "\r\x1b[K")
	}
}

// printDiscovered prints the devices that were found, and why the scan ended if it is incomplete.
func (c *cli) printDiscovered(answer *apiv1.CallResponse) error {
	found := tableOf(answer, "found")
	t := &table{}
	if len(found.rows) > 0 {
		t.add("ADDRESS", "KIND", "PROFILE", "NAME", "DEVICE", "DESCRIPTION")
	}

	place := func(row int) string { return found.cell(row, "kind") + " " + found.cell(row, "address") }
	devicesAt := map[string]int{}
	for row := range found.rows {
		devicesAt[place(row)]++
	}

	for row := range found.rows {
		description := found.cell(row, "description")
		switch problem := found.cell(row, "problem"); {
		case problem != "" && devicesAt[place(row)] > 1: // only the description tells them apart
			description += ": " + problem
		case problem != "":
			description = problem
		}
		t.add(found.cell(row, "address"), found.cell(row, "kind"), found.cell(row, "profile"), found.cell(row, "name"), found.cell(row, "device"), description)
	}
	if err := t.write(c.out); err != nil {
		return err
	}
	if problems := result(answer, "problems"); problems != "" {
		c.note("The scan was incomplete: %s", clean(problems))
	}
	switch ended := result(answer, "ended"); ended {
	case "complete":
		c.note("Scanned %s addresses and found %d devices.", clean(result(answer, "done")), len(found.rows))
	case "deadline":
		c.note("Timed out after %s of %s addresses; raise --timeout.", clean(result(answer, "done")), clean(result(answer, "total")))
	default:
		c.note("Ended after %s of %s addresses: %s.", clean(result(answer, "done")), clean(result(answer, "total")), clean(ended))
	}
	return nil
}

package collection

import (
	"context"
	"fmt"
	"strings"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"
)

// scanMachines is discover with --machines.
func scanMachines(ctx context.Context, c *cli.Invocation, folder model.Path, given cli.Named) error {
	err := discover(ctx, c, model.Address{Path: folder, Name: "scan"}, given, printMachines)
	if model.KindOf(err) == model.KindNotFound {
		return &model.Error{
			Kind: model.KindNotFound, Op: "discover", Path: folder,
			Detail: "nothing was scanned: that node runs an older release, or this is not a folder of devices that you may see",
			Remedy: "upgrade the node, or leave out --machines",
		}
	}
	return err
}

func printMachines(c *cli.Invocation, answer *apiv1.CallResponse) error {
	found := cli.TableOf(answer, "found")
	t := &cli.Table{}
	if len(found.Rows) > 0 {
		t.Add("ADDRESS", "OUTCOME", "KIND", "PROFILE", "NAME", "DEVICE", "DETAIL")
	}

	outcomes := map[string]int{}
	for row := range found.Rows {
		cell := func(column string) string { return found.Cell(row, column) }
		outcomes[cell("outcome")]++
		detail := strings.TrimSpace(cell("note") + " " + cell("problem"))
		if detail == "" {
			detail = cell("description")
		}
		t.Add(cell("target"), cell("outcome"), cell("kind"), cell("profile"), cell("label"), cell("device"), detail)
	}
	if err := t.Write(c.Out); err != nil {
		return err
	}

	noteEnd(c, answer, fmt.Sprintf("%d machines", len(found.Rows)-outcomes["silent"]))
	if failed := outcomes["failed"]; failed > 0 {
		return fmt.Errorf("%d of the devices could not be created", failed)
	}
	return nil
}

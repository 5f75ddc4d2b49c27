package collection

import (
	"fmt"
	"strings"

	"banyan/cmd/banyan/internal/cli"
	"banyan/proto/apiv1"
)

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

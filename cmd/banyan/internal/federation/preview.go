package federation

import (
	"encoding/json"
	"strconv"
	"strings"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

func newPreview(c *cli.Invocation) *cobra.Command {
	var link, below string
	var limit int
	cmd := &cobra.Command{
		Use:   "preview NAME",
		Short: "Preview what a consumer sees through an export",
		Long: `Show exactly what a consumer sees through an export: the contexts under the consumer's
paths, the highest right on each, the exported parts of each kind, and what is excluded and
why. The preview is computed from the data that the link sends. Contexts that came from the
consumer are excluded, because they are never sent back. If the export serves several links,
choose one with --link.`,
		Example:           "  banyan exports preview north\n  banyan exports preview north --below /devices --limit 50",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: c.CompleteChild(cli.ExportsPath),
		RunE: func(cmd *cobra.Command, args []string) error {
			path, err := cli.ExportsPath.Child(args[0])
			if err != nil {
				return cli.Usagef(cmd, "%v", err)
			}
			if limit < 0 {
				return cli.Usagef(cmd, "--limit is at least 0")
			}
			ctx, client, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			values := cli.Texts("link", link, "below", below)
			values["limit"] = strconv.Itoa(limit)
			answer, err := client.Call(ctx, model.Address{Path: path, Name: "preview"}, cli.Named{Texts: values})
			if err != nil {
				return err
			}
			return printPreview(c, answer)
		},
	}
	cmd.Flags().StringVar(&link, "link", "", "`NAME` of the link to preview for")
	cmd.Flags().StringVar(&below, "below", "", "limit the list to this `PATH`, as the consumer sees it")
	cmd.Flags().IntVar(&limit, "limit", 1000, "maximum number of contexts to list; all are counted")
	completeLinks(c, cmd)
	return cmd
}

func printPreview(c *cli.Invocation, answer *apiv1.CallResponse) error {
	contexts := cli.TableOf(answer, "contexts")
	kinds := cli.TableOf(answer, "kinds")
	leftOut := cli.TableOf(answer, "left_out")
	if c.JSON {
		return printPreviewJSON(c, answer, &contexts, &kinds, &leftOut)
	}
	events := "events from " + cli.Result(answer, "events") + " up"
	if cli.Result(answer, "events") == "none" {
		events = "no events"
	}
	verb := "are"
	if cli.Result(answer, "omitted") == "1" {
		verb = "is"
	}
	err := c.Printf("%s sees %s of what is at and below %s, with the right to %s at most, and %s. %s %s left out.\n\n",
		cli.Clean(cli.Result(answer, "peer")), contextsText(cli.Result(answer, "shown")), cli.Clean(cli.Result(answer, "root")), cli.Result(answer, "right"), events,
		contextsText(cli.Result(answer, "omitted")), verb)
	if err != nil {
		return err
	}
	if err := contexts.Print("path", "kind", "right", "label").Write(c.Out); err != nil {
		return err
	}
	if cli.Result(answer, "more") == "true" {
		if err := c.Printf("... and more: give --below or a greater --limit\n"); err != nil {
			return err
		}
	}
	return printPreviewTables(c, &kinds, &leftOut)
}

func contextsText(count string) string {
	if count == "1" {
		return "1 context"
	}
	return count + " contexts"
}

func printPreviewTables(c *cli.Invocation, kinds, leftOut *cli.ResultTable) error {
	byKind := &cli.Table{}
	byKind.Add("KIND", "CONTEXTS", "SETTINGS", "VARIABLES", "FUNCTIONS", "EVENTS", "HIDDEN")
	for i := range kinds.Rows {
		row := []string{kinds.Cell(i, "kind"), kinds.Cell(i, "contexts")}
		for _, part := range []string{"settings", "variables", "functions", "events"} {
			row = append(row, strconv.Itoa(len(splitList(kinds.Cell(i, part)))))
		}
		byKind.Add(append(row, kinds.Cell(i, "hidden"))...)
	}
	why := &cli.Table{}
	why.Add("LEFT OUT", "CONTEXTS", "LIKE")
	for i := range leftOut.Rows {
		why.Add(leftOut.Cell(i, "why"), leftOut.Cell(i, "contexts"), leftOut.Cell(i, "example"))
	}
	for _, t := range []struct {
		rows  int
		table *cli.Table
	}{{len(kinds.Rows), byKind}, {len(leftOut.Rows), why}} {
		if t.rows == 0 {
			continue
		}
		if err := c.Printf("\n"); err != nil {
			return err
		}
		if err := t.table.Write(c.Out); err != nil {
			return err
		}
	}
	return nil
}

func splitList(text string) []string {
	if text == "" {
		return []string{}
	}
	return strings.Split(text, ",")
}

func printPreviewJSON(c *cli.Invocation, answer *apiv1.CallResponse, contexts, kinds, leftOut *cli.ResultTable) error {
	type context struct {
		Path    string `json:"path"`
		Kind    string `json:"kind"`
		Label   string `json:"label,omitempty"`
		Right   string `json:"right"`
		OwnPath string `json:"own_path"`
	}
	type kind struct {
		Kind      string      `json:"kind"`
		Contexts  json.Number `json:"contexts"`
		Settings  []string    `json:"settings"`
		Variables []string    `json:"variables"`
		Functions []string    `json:"functions"`
		Events    []string    `json:"events"`
		Hidden    string      `json:"hidden,omitempty"`
	}
	type omission struct {
		Why      string      `json:"why"`
		Contexts json.Number `json:"contexts"`
		Example  string      `json:"example,omitempty"`
	}
	out := struct {
		Peer     string      `json:"peer"`
		Right    string      `json:"right"`
		Root     string      `json:"root"`
		Events   string      `json:"events"`
		Shown    json.Number `json:"shown"`
		Omitted  json.Number `json:"omitted"`
		More     bool        `json:"more"`
		Contexts []context   `json:"contexts"`
		Kinds    []kind      `json:"kinds"`
		LeftOut  []omission  `json:"left_out"`
	}{
		cli.Result(answer, "peer"), cli.Result(answer, "right"), cli.Result(answer, "root"), cli.Result(answer, "events"), json.Number(cli.Result(answer, "shown")),
		json.Number(cli.Result(answer, "omitted")), cli.Result(answer, "more") == "true", []context{}, []kind{}, []omission{},
	}
	for i := range contexts.Rows {
		cell := func(name string) string { return contexts.Cell(i, name) }
		out.Contexts = append(out.Contexts, context{cell("path"), cell("kind"), cell("label"), cell("right"), cell("own_path")})
	}
	for i := range kinds.Rows {
		cell := func(name string) string { return kinds.Cell(i, name) }
		out.Kinds = append(out.Kinds, kind{
			cell("kind"), json.Number(cell("contexts")), splitList(cell("settings")), splitList(cell("variables")), splitList(cell("functions")), splitList(cell("events")), cell("hidden"),
		})
	}
	for i := range leftOut.Rows {
		cell := func(name string) string { return leftOut.Cell(i, name) }
		out.LeftOut = append(out.LeftOut, omission{cell("why"), json.Number(cell("contexts")), cell("example")})
	}
	return c.PrintJSON(out)
}

package contexts

import (
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/internal/rest"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

// entryJSON is an entry in --json output, with the same keys and order as the API.
type entryJSON struct {
	Path    string   `json:"path"`
	Kind    string   `json:"kind,omitempty"`
	Label   string   `json:"label,omitempty"`
	Parent  bool     `json:"parent,omitempty"`
	Via     []string `json:"via,omitempty"`
	Stale   string   `json:"stale,omitempty"`
	Newest  string   `json:"newest,omitempty"`
	Quality string   `json:"quality,omitempty"`
	Reason  string   `json:"reason,omitempty"`
	State   string   `json:"state,omitempty"`

	Position    *positionJSON `json:"position,omitempty"`
	Status      string        `json:"status,omitempty"`
	StatusCause string        `json:"status_cause,omitempty"`
	Down        int32         `json:"down,omitempty"`
	Unknown     int32         `json:"unknown,omitempty"`
	Alerts      int32         `json:"alerts,omitempty"`
	LeftOut     bool          `json:"alerts_left_out,omitempty"`

	Tags map[string]string `json:"tags,omitempty"`

	Device *rest.DeviceSummary `json:"device,omitempty"`

	Maintenance *rest.Maintenance `json:"maintenance,omitempty"`
}

func entryForm(e *apiv1.Entry) entryJSON {
	return entryJSON{
		e.GetPath(), e.GetKind(), e.GetLabel(), e.GetParent(), e.GetVia(), e.GetStale(), e.GetNewest(), e.GetQuality(), e.GetReason(), e.GetState(),
		positionForm(e.GetPosition()),
		e.GetStatus(), e.GetStatusCause(), e.GetDown(), e.GetUnknown(), e.GetAlerts(), e.GetAlertsLeftOut(), e.GetTags(),
		rest.DeviceSummaryOf(e.GetDevice()), rest.MaintenanceOf(e.GetMaintenance()),
	}
}

func newLs(c *cli.Invocation) *cobra.Command {
	var after string
	var limit int
	cmd := &cobra.Command{
		Use:   "ls [PATH]",
		Short: "List the children of a path",
		Long: `List the children of a path with their freshness: the worst quality of their variables, the
age of the newest value and, if a link to the owner is down, when they became stale.
STATUS is the worst status at or below the entry; see "banyan status". With --json, each entry
is one line.`,
		Example: `  banyan ls
  banyan ls /regions/north/sites/berlin/devices
  banyan ls /sites --after berlin --limit 100`,
		Args:              cobra.MaximumNArgs(1),
		ValidArgsFunction: c.CompletePath,
		RunE: func(cmd *cobra.Command, args []string) error {
			path, err := cli.ParsePath(cmd, args)
			if err != nil {
				return err
			}
			if limit < 1 {
				return cli.Usagef(cmd, "--limit is at least 1")
			}
			ctx, client, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			entries, more, err := client.List(ctx, path, after, limit)
			if err != nil {
				return err
			}
			if err := printEntries(c, cmd, entries); err != nil {
				return err
			}
			if len(entries) == 0 && !c.JSON {
				c.Note("Nothing is below %s; `banyan get %s` shows what it is.", path, path)
			}
			if more && len(entries) > 0 {
				last, _ := model.ParsePath(entries[len(entries)-1].GetPath())
				c.Note("There are more: continue with --after %s", cli.Clean(last.Base()))
				c.NoteUnsorted()
			}
			return nil
		},
	}
	cmd.Flags().StringVar(&after, "after", "", "continue after the entry with this name")
	cmd.Flags().IntVar(&limit, "limit", 1000, "maximum number of entries")
	c.Sortable(cmd)
	return cmd
}

// entryHeaders returns the headers of entryColumns. A node of an earlier version sends no
// status, and its listings have no such column.
func entryHeaders(first string, status bool) []string {
	heads := []string{first, "KIND", "STATE", "QUALITY", "NEWEST", "STALE"}
	if status {
		heads = append(heads, "STATUS")
	}
	return append(heads, "LABEL")
}

// entryColumns returns the cells that follow an entry's name. NEWEST is the age of the newest value,
// and STALE is how long the entry has been stale.
func entryColumns(e *apiv1.Entry, now time.Time) []string {
	quality := cli.QualityText(e.GetQuality(), e.GetReason())
	state := e.GetState()
	if state != "" && e.GetStale() != "" {
		state = "was-" + state // one word, like every other state
	}
	columns := []string{
		cli.OrDash(e.GetKind()), cli.OrDash(state), cli.OrDash(quality), cli.OrDash(cli.Age(e.GetNewest(), now)), cli.OrDash(cli.Age(e.GetStale(), now)),
	}
	if e.GetStatus() != "" {
		columns = append(columns, cli.EntryStatus(e))
	}
	return append(columns, e.GetLabel())
}

func printEntries(c *cli.Invocation, cmd *cobra.Command, entries []*apiv1.Entry) error {
	if c.JSON {
		for _, e := range entries {
			if err := c.PrintJSON(entryForm(e)); err != nil {
				return err
			}
		}
		return nil
	}
	if len(entries) == 0 {
		return nil
	}
	now, t := time.Now(), &cli.Table{}
	t.Add(entryHeaders("NAME", entries[0].GetStatus() != "")...)
	for _, e := range entries {
		name := e.GetPath()
		if path, err := model.ParsePath(name); err == nil && !path.IsRoot() {
			name = path.Base()
		}
		if e.GetParent() {
			name += "/"
		}
		t.Add(append([]string{name}, entryColumns(e, now)...)...)
	}
	return c.PrintListing(cmd, t)
}

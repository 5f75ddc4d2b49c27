package contexts

import (
	"encoding/json"
	"strings"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/encoding/protojson"
)

func newFreshness(c *cli.Invocation) *cobra.Command {
	return &cobra.Command{
		Use:   "freshness PATH",
		Short: "Show the freshness of mounted data, hop by hop",
		Long: `Show when a mounted context was last confirmed by its owner. For each hop to the owner, list
the link state, the time last confirmed, the heartbeat round trip, the backlog of changes
and samples, the clock offset and the update interval. Times use the queried node's clock.
Contexts that this node owns are always current.`,
		Example:           "  banyan freshness /regions/north/sites/berlin/devices/local\n  banyan freshness /sites/berlin/devices/local --json",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: c.CompletePath,
		RunE: func(cmd *cobra.Command, args []string) error {
			path, err := model.ParsePath(args[0])
			if err != nil {
				return cli.Usagef(cmd, "%v", err)
			}
			ctx, client, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			info, err := client.Describe(ctx, path)
			if err != nil {
				return err
			}
			return printFreshness(c, info)
		},
	}
}

func printFreshness(c *cli.Invocation, info *apiv1.ContextInfo) error {
	f := info.GetFreshness()
	if c.JSON {
		return c.PrintJSON(struct {
			Path string          `json:"path"`
			Own  bool            `json:"own"`
			AsOf string          `json:"as_of,omitempty"`
			Hops json.RawMessage `json:"hops"`
		}{info.GetPath(), f == nil, f.GetAsOf(), hopsJSON(f)})
	}
	if f == nil {
		return c.Printf("%s is owned by this node, so it is current\n", cli.Clean(info.GetPath()))
	}
	now := time.Now()
	asOf := "not known"
	if old := cli.Age(f.GetAsOf(), now); old != "" {
		asOf = old + " ago (" + cli.WholeSeconds(f.GetAsOf()) + ")"
	}
	if err := c.Printf("%s  at %s\nlast confirmed %s\n", cli.Clean(info.GetPath()), cli.Clean(cli.Route(info.GetVia())), cli.Clean(asOf)); err != nil {
		return err
	}
	t := &cli.Table{}
	t.Add("FROM", "TO", "STATE", "SINCE", "CONFIRMED", "HEARTBEAT", "MISSING", "CLOCK", "SAMPLES")
	for _, h := range f.GetHops() {
		t.Add(h.GetFrom(), h.GetTo(), h.GetState(), orNone(cli.Age(h.GetSince(), now)), orNone(cli.Age(h.GetAsOf(), now)), orNone(h.GetLag()), backlogText(h), orNone(clockOffsetText(h)), orNone(intervalText(h)))
	}
	return t.Write(c.Out)
}

func orNone(text string) string {
	if text == "" {
		return "-"
	}
	return text
}

// backlogText describes the backlog of changes and samples on a hop.
func backlogText(h *apiv1.FreshnessHop) string {
	var parts []string
	if h.GetChangesBehind() != "" {
		parts = append(parts, "changes "+h.GetChangesBehind())
	}
	if h.GetSamplesBehind() != "" {
		parts = append(parts, "samples "+h.GetSamplesBehind())
	}
	return orNone(strings.Join(parts, ", "))
}

// clockOffsetText describes the clock offset across a hop.
func clockOffsetText(h *apiv1.FreshnessHop) string {
	switch offset, err := time.ParseDuration(h.GetSkew()); {
	case err != nil:
		return ""
	case offset.Abs() < time.Second:
		return "agrees"
	case offset < 0:
		return (-offset).String() + " behind"
	default:
		return offset.String() + " ahead"
	}
}

func intervalText(h *apiv1.FreshnessHop) string {
	switch h.GetInterval() {
	case "":
		return ""
	case "0s":
		return "live"
	case "never":
		return "never"
	}
	return "every " + h.GetInterval()
}

// hopsJSON encodes the hops with the same JSON keys as the API.
func hopsJSON(f *apiv1.Freshness) json.RawMessage {
	parts := []string{}
	for _, h := range f.GetHops() {
		if raw, err := (protojson.MarshalOptions{UseProtoNames: true}).Marshal(h); err == nil {
			parts = append(parts, string(raw))
		}
	}
	return json.RawMessage("[" + strings.Join(parts, ",") + "]")
}

package workflows

import (
	"context"
	"crypto/rand"
	"strings"
	"unicode/utf8"

	"banyan/cmd/banyan/internal/cli"
	"banyan/internal/rest"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

func newIncidentsOpen(c *cli.Invocation) *cobra.Command {
	q := &apiv1.OpenIncidentRequest{}
	cmd := &cobra.Command{
		Use:   "open TITLE",
		Short: "Open an incident",
		Long: `Open an incident. It lives at this node, where the sites below do not see it. To work on it together
with a site, open it there with --at. One without an alert that pages raises the alert incident-waiting,
so that routes page for it.`,
		Example: `  banyan incidents open "Flooded basement" --alert k3v9 --severity critical
  banyan incidents open "Smell of gas" --at /sites/berlin --procedure gas`,
		Args: cobra.ExactArgs(1),
		RunE: c.Connected(func(ctx context.Context, client *cli.Client, args []string) error {
			if err := checkUTF8(args[0], q.GetNote()); err != nil {
				return err
			}
			q.Title, q.Nonce = args[0], rand.Text()
			opened, err := cli.Ask(ctx, client, "incidents open", model.Address{}, client.Incidents.OpenIncident, q)
			switch in := opened.GetIncident(); {
			case err != nil:
				return err
			case c.JSON:
				return c.PrintJSON(rest.IncidentOf(in))
			default:
				return c.Printf("opened %s: %s\n", cli.Clean(joinNonEmpty(" at ", in.GetId(), in.GetNode())), cli.Clean(in.GetTitle()))
			}
		}),
	}
	cmd.Flags().StringSliceVar(&q.Alerts, "alert", nil, "the `ID` of an open alert; may be repeated")
	cmd.Flags().StringVar(&q.Severity, "severity", "", "its `SEVERITY`; by default the highest of the alerts, or error")
	cmd.Flags().StringVar(&q.Note, "note", "", "a first note with this `TEXT`")
	cmd.Flags().StringVar(&q.Procedure, "procedure", "", "attach the procedure with this `NAME`")
	cmd.Flags().StringVar(&q.At, "at", "", "open it at the node that is mounted at this `PATH`, or in the tenant there")
	_ = cmd.RegisterFlagCompletionFunc("alert", c.CompleteAlert) // the flag exists
	return cmd
}

// incidentAction is a command that adds an entry to an incident for each of its values.
type incidentAction struct {
	use, action, done string
	short, example    string
}

var incidentActions = []incidentAction{
	{"note ID TEXT", "note", "added the note to", "Add a note to the timeline", `"pump 2 isolated"`},
	{"ack ID", "acknowledge", "acknowledged", "Acknowledge an incident and its alerts, and own it if nobody does", ""},
	{"mitigate ID", "mitigate", "mitigated", "Record that the harm has stopped", `--note "running on pump 1"`},
	{"resolve ID", "resolve", "resolved", "Resolve an incident, and those that were merged into it", `--note "seal replaced"`},
	{"reopen ID", "reopen", "reopened", "Make an incident open again", ""},
	{"escalate ID", "escalate", "escalated", "Call the tier above this node for help", `--note "we need a crane"`},
	{"assign ID NAME", "assign", "assigned", "Name and notify the owner, or a rota for its user on call; an empty name removes it", "bob"},
	{"severity ID SEVERITY", "severity", "changed", "Change the severity", "critical"},
	{"title ID TITLE", "title", "renamed", "Change the title", `"Burst main"`},
	{"add ID ALERT...", "add", "added the alert to", "Add open alerts", "k3v9"},
	{"merge ID OTHER...", "merge", "merged it into", "Merge other incidents into one of the same or a higher tier", "b4xe"},
	{"unmerge ID OTHER...", "unmerge", "separated it from", "Undo a merge", "b4xe"},
	{"attach ID PROCEDURE", "attach", "attached it to", "Attach a procedure of the incident's node", "flood"},
	{"done ID STEP...", "done", "ticked the step of", "Tick steps of the procedure", "1 2"},
	{"undo ID STEP...", "undo", "unticked the step of", "Untick steps of the procedure", "2"},
	{"run ID STEP|COMMAND", "run", "ran it for", "Run the command of a step, or any other, and record it", `"set /devices/pump2:setpoint 0"`},
}

func (a incidentAction) command(c *cli.Invocation) *cobra.Command {
	words := strings.Fields(a.use)
	q := &apiv1.ActOnIncidentRequest{Action: a.action}
	cmd := &cobra.Command{
		Use: a.use, Short: a.short, Example: "  " + joinNonEmpty(" ", "banyan incidents", words[0], "q7m2", a.example),
		Args: cobra.ExactArgs(len(words) - 1), ValidArgsFunction: completeIncident(c),
		RunE: func(cmd *cobra.Command, args []string) error {
			q.Id = args[0]
			switch {
			case a.action == "note":
				q.Text = args[1]
			case len(args) > 1:
				return actOnIncident(c, cmd, q, a.done, args[1:]...)
			}
			return actOnIncident(c, cmd, q, a.done, "")
		},
	}

	if strings.HasSuffix(a.use, "...") {
		cmd.Args = cobra.MinimumNArgs(len(words) - 1)
	}
	if words[0] != a.action {
		cmd.Aliases = []string{a.action}
	}
	if a.action == "run" {
		cmd.Flags().BoolVar(&q.Confirm, "confirm", false, "wait until the device shows the effect, and fail if it does not")
	}
	if a.action != "note" {
		cmd.Flags().StringVar(&q.Text, "note", "", "add this `TEXT` to the timeline")
	}
	return cmd
}

// actOnIncident sends an action once for each value. done is the past-tense phrase that is printed
// before the incident's ID.
func actOnIncident(c *cli.Invocation, cmd *cobra.Command, q *apiv1.ActOnIncidentRequest, done string, values ...string) error {
	if err := checkUTF8(append(values, q.GetText())...); err != nil {
		return err
	}
	ctx, client, stop, err := c.Connect(cmd.Context())
	if err != nil {
		return err
	}
	defer stop()

	for _, value := range values {
		q.Value, q.Nonce = value, rand.Text()
		outcome, err := cli.Ask(ctx, client, "incidents "+cmd.Name(), model.Address{}, client.Incidents.ActOnIncident, q)
		if err != nil {
			return err
		}
		for _, warning := range outcome.GetWarnings() {
			c.Note("warning: %s", cli.Clean(warning))
		}

		switch in := outcome.GetIncident(); {
		case c.JSON:
			err = c.PrintJSON(rest.IncidentOutcomeOf(outcome))
		case outcome.GetPending():
			err = c.Printf("pending: it is stored here, and is sent when %s is reachable\n", cli.Clean(in.GetNode()))
		case len(outcome.GetWarnings()) > 0 && q.GetAction() != "run": // it may have been overruled
			err = c.Printf("%s is %s: %s\n", cli.Clean(in.GetId()), cli.Clean(in.GetState()), cli.Clean(in.GetTitle()))
		default:
			err = c.Printf("%s %s (%s): %s\n", done, cli.Clean(in.GetId()), cli.Clean(in.GetState()), cli.Clean(in.GetTitle()))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func checkUTF8(texts ...string) error {
	if !utf8.ValidString(strings.Join(texts, " ")) {
		return &model.Error{Kind: model.KindInvalid, Detail: "the text is not UTF-8", Remedy: "convert it with iconv"}
	}
	return nil
}

package explanation

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"banyan/access"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/alerting/notify/paging"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/tree"

	"golang.org/x/sync/errgroup"
)

// Service explains the alerts of a node.
type Service struct {
	controller.Env
	Router *router.Router
}

// Explain explains an alert that the caller may see. events are those about it, newest first. other
// returns a further alert, open or closed, or nil if the caller may not see that.
func (s Service) Explain(
	ctx context.Context, who access.Principal, found *apiv1.GetAlertResponse, events []*apiv1.Event, other func(context.Context, string) *apiv1.Alert,
) *apiv1.ExplainAlertResponse {
	x := explainer{Viewer: Viewer{s.Tree, s.Router.Decider(), who}, router: s.Router, node: s.Name, alert: other}
	return x.explain(ctx, found, events)
}

// explainer serves one request.
type explainer struct {
	Viewer
	router *router.Router
	node   string // this node's name
	alert  func(ctx context.Context, id string) *apiv1.Alert
}

// finding is what is known of one route.
type finding struct {
	Standing
	past    bool   // the reason refers to an alert that the route has finished with
	assumed bool   // inferred from the route's current settings
	gap     string // one of the Gap constants, or empty
}

func (x *explainer) explain(ctx context.Context, found *apiv1.GetAlertResponse, events []*apiv1.Event) *apiv1.ExplainAlertResponse {
	answer := &apiv1.ExplainAlertResponse{Alert: found.GetAlert(), Closed: found.GetClosed()}
	nodes := nodesOf(x.Tree, found.GetAlert())
	routes := routesOf(x.Viewer, found.GetAlert(), nodes)
	records := recordsOf(x.Viewer, events)
	findings := x.findAll(ctx, routes, found.GetAlert(), records)

	causes := map[string]*apiv1.Alert{}
	for i, f := range findings {
		route := &routes[i]
		node := cmp.Or(ownerOf(route).Name, x.node)
		deliveries := records[route.ID].deliveries
		delete(records, route.ID)
		if f.gap != "" {
			addGap(answer, node, f.gap)
		}
		if f.gap != "" && f.Reason == "" && len(deliveries) == 0 {
			continue
		}

		if _, known := causes[f.Cause]; !known && f.Cause != "" {
			causes[f.Cause] = x.alert(ctx, f.Cause)
		}
		shown := x.show(f, deliveries, causes[f.Cause])
		shown.Route, shown.Node = route.Path.String(), node
		answer.Routes = append(answer.Routes, shown)
	}
	slices.SortStableFunc(answer.GetRoutes(), func(a, b *apiv1.AlertRouting) int { return rank(a) - rank(b) })

	var others []Delivery
	for _, r := range records {
		others = append(others, r.deliveries...)
	}
	answer.OtherDeliveries = x.deliveries(others)

	x.addGaps(answer, found, nodes, routes)
	if lifecycle.IsDrill(answer.GetAlert().GetId()) && !x.seesAll() { // or its silence would count as a failure
		hidden := &apiv1.AlertRoutingGap{Node: x.node, Reason: GapNotVisible, Text: "Your rights may hide routes of " + x.node + "."}
		answer.Gaps = append(answer.Gaps, hidden)
	}
	answer.Summary = summaryOf(answer, x.seesAll())
	return answer
}

// findAll asks all routes concurrently.
func (x *explainer) findAll(ctx context.Context, routes []tree.Context, a *apiv1.Alert, records map[model.ContextID]record) []finding {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()

	findings := make([]finding, len(routes))
	var asking errgroup.Group
	asking.SetLimit(maxAsked)
	for i := range routes {
		asking.Go(func() error {
			findings[i] = x.find(ctx, &routes[i], a, records[routes[i].ID])
			return nil
		})
	}
	_ = asking.Wait() // a failure is a gap
	return findings
}

// find determines what a route has done. It prefers the route's live answer, then its recorded
// notes, and only then an inference from its current settings.
func (x *explainer) find(ctx context.Context, route *tree.Context, a *apiv1.Alert, r record) (f finding) {
	f.Standing, f.gap = x.ask(ctx, route, a.GetId())
	f.past = f.State == StateSkipped
	recorded := r.unsent.Reason != ""

	switch {
	case f.State != "" && !(f.past && recorded): // after a restart, only the note has the cause and the window
	case recorded:
		f.State = StateSkipped
		f.Grounds = r.unsent
		f.Text = ""
		f.past = true
	case len(r.deliveries) > 0, len(f.Waiting) > 0:
		f.State = StateSent
	case f.Reason != "", f.gap != "":
		f.State = StateUnknown
	default:
		f.Standing, f.assumed = x.suppose(ctx, route, a)
	}
	return f
}

// show converts a finding for the API, applying this node's access rules. cause is nil if the
// caller may not see it.
func (x *explainer) show(f finding, deliveries []Delivery, cause *apiv1.Alert) *apiv1.AlertRouting {
	if !x.sees(f.Window) {
		f.Window = model.Root
	}
	if hasCause(f.Reason) && cause == nil {
		f.Grounds = paging.Grounds{Reason: ReasonHeldBack}
	}
	shown := &apiv1.AlertRouting{
		Reason: string(f.Reason), Text: cmp.Or(f.Text, textOf(f.Grounds, f.past)), Assumed: f.assumed,
		Cause: cause.GetId(), CauseMessage: cause.GetMessage(),
	}
	if !f.Window.IsRoot() {
		shown.Window = f.Window.String()
	}

	for _, d := range f.Waiting {
		deliveries = withoutRetries(deliveries, d)
	}
	shown.Deliveries = x.deliveries(append(deliveries, f.Waiting...))
	shown.State = cmp.Or(stateOf(shown.GetDeliveries()), f.State)

	for _, d := range x.deliveries(f.Next) {
		shown.Next = append(shown.Next, &apiv1.AlertNextStep{Time: d.GetTime(), Channel: d.GetChannel(), Event: d.GetEvent()})
	}
	if f.Reason == paging.ReasonUpToDate { // only the route's view, which a failed delivery can contradict
		shown.Reason, shown.Text = "", ""
	}
	return shown
}

// deliveries converts the deliveries to visible channels for the API, oldest first.
func (x *explainer) deliveries(list []Delivery) (shown []*apiv1.AlertDelivery) {
	slices.SortStableFunc(list, func(a, b Delivery) int {
		return cmp.Or(cmp.Compare(a.Time, b.Time), cmp.Compare(a.Channel.String(), b.Channel.String()))
	})
	for _, d := range list {
		if x.sees(d.Channel) {
			shown = append(shown, &apiv1.AlertDelivery{
				Time: d.Time.String(), Channel: d.Channel.String(), Event: d.Event, Outcome: d.Outcome, Detail: d.Detail, Fallback: d.Fallback,
			})
		}
	}
	return shown
}

// stateOf is the state that deliveries give their route; empty if there are none.
func stateOf(deliveries []*apiv1.AlertDelivery) (state string) {
	for _, d := range deliveries {
		switch d.GetOutcome() {
		case outcomeDelivered:
			return StateNotified
		case outcomeQueued:
			state = cmp.Or(state, StatePending)
		case outcomeSkipped:
			state = cmp.Or(state, StateSkipped)
		default:
			state = StateFailing
		}
	}
	return state
}

var stateOrder = []string{StateFailing, StateNotified, StateSent, StatePending, StateHeld, StateSkipped, StateUnknown, StateUnmatched}

func rank(r *apiv1.AlertRouting) int { return slices.Index(stateOrder, r.GetState()) }

// addGap adds the first gap of each node.
func addGap(answer *apiv1.ExplainAlertResponse, node, reason string) {
	known := func(g *apiv1.AlertRoutingGap) bool { return g.GetNode() == node }
	if !slices.ContainsFunc(answer.GetGaps(), known) {
		answer.Gaps = append(answer.Gaps, &apiv1.AlertRoutingGap{Node: node, Reason: reason, Text: node + gapTexts[reason]})
	}
}

// addGaps adds a gap for each node whose routes or notes could not be read.
func (x *explainer) addGaps(answer *apiv1.ExplainAlertResponse, found *apiv1.GetAlertResponse, nodes map[tree.Hop]model.Path, routes []tree.Context) {
	searched := map[string]bool{x.node: true} // other nodes have no notes about the alert
	for node, through := range nodes {
		searched[node.Name] = true
		folder := x.folderOf(node, through)
		wasAsked := slices.ContainsFunc(routes, func(route tree.Context) bool { return ownerOf(&route) == node })
		switch {
		case wasAsked:
		case folder.IsRoot():
			addGap(answer, node.Name, GapNotVisible)
		case x.isUnreachable(folder):
			addGap(answer, node.Name, GapUnreachable)
		}
	}
	for _, node := range found.GetMissing() {
		if searched[node] {
			addGap(answer, node, GapUnsearched)
		}
	}
	slices.SortFunc(answer.GetGaps(), func(a, b *apiv1.AlertRoutingGap) int { return cmp.Compare(a.GetNode(), b.GetNode()) })

	if found.GetTruncated() {
		answer.Gaps = append(answer.Gaps, &apiv1.AlertRoutingGap{Node: x.node, Reason: GapTruncated, Text: "Only the newest notifications are shown."})
	}
}

// summaryOf sums the answer up in one sentence. It claims no more than the caller can know.
func summaryOf(answer *apiv1.ExplainAlertResponse, seesAll bool) string {
	deliveries := slices.Clone(answer.GetOtherDeliveries())
	states := map[string]int{stateOf(deliveries): 1}
	assumed := false
	for _, r := range answer.GetRoutes() {
		deliveries = append(deliveries, r.GetDeliveries()...)
		states[r.GetState()]++
		assumed = assumed || r.GetAssumed()
	}

	var channels []string
	for _, d := range deliveries {
		user, _ := userOf(d.GetDetail())
		if to := cmp.Or(user, d.GetChannel()); d.GetOutcome() == outcomeDelivered && !slices.Contains(channels, to) {
			channels = append(channels, to)
		}
	}
	slices.Sort(channels)

	end := "."
	if !seesAll || len(answer.GetGaps()) > 0 {
		end = ", as far as can be seen here."
	}

	switch {
	case len(channels) > 0:
		return "Notified: " + strings.Join(channels, ", ") + "."
	case states[StateSent] > 0:
		return "It was sent, but you can see no record of the outcome."
	case states[StateFailing] > 0:
		return "No notification has been delivered" + end
	case states[StateUnknown] > 0:
		return "No notification is on record" + end
	case states[StatePending]+states[StateHeld] > 0:
		return "Nobody has been notified yet" + end
	case states[StateSkipped] > 0:
		return "Nobody was notified" + end
	case assumed:
		return "By the present settings, no route takes it" + end
	}
	return "No route takes it" + end
}

package router

import (
	"context"
	"fmt"
	"strings"

	"banyan/access"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router/hint"
	"banyan/tree"
)

// FunctionExplainRight is the function of /system that explains an access decision.
const FunctionExplainRight = "explain_right"

// ExplainFunctions declares it.
var ExplainFunctions = []model.Function{{
	Name: FunctionExplainRight, Right: model.RightAdminister, Local: true, Idempotent: true,
	Description: "Explains whether a user may do something, and by which rule, at this node and at each node on the way to the owner.",
	Parameters: []model.Field{
		{Name: "user", Type: model.TypeString, Description: "Somebody who logs in here, or alice@hq for somebody of a node that is linked with this one."},
		{Name: "address", Type: model.TypeString, Description: "PATH, or PATH:NAME of a setting, a variable or a function."},
		{Name: "right", Type: model.TypeString, Optional: true, Description: "view, operate, configure or administer; by default what NAME asks for, and view of a path."},
	},
	Results: []model.Field{
		{Name: "allowed", Type: model.TypeBool, Description: "Whether all of them would allow it that answered."},
		{Name: "text", Type: model.TypeString, Description: "The first refusal, or what allows it here."},
		{Name: "remedy", Type: model.TypeString, Description: "What is to be done so that it is allowed; empty where it is."},
		{Name: "hops", Type: model.TypeTable, Description: "One row for each node that decides."},
	},
}}

// ExplainedHop is one node's decision.
type ExplainedHop struct {
	Node    string
	Known   bool // false if the node is unreachable
	Allowed bool
	Rule    int
	Origin  string // the user, role or scope that has the rule
	Has     model.Right
	Need    model.Right
	Text    string
	Code    model.ErrorCode
	Subject string
}

// Explain returns each node's decision about who, for the nodes on the route to an address, this
// node first. A need of RightNone means the right that the address requires. If the target is
// hidden from who or from the caller, by, only the rule that hides it is reported, so users can be
// shown their own result.
func (r *Router) Explain(ctx context.Context, by, who access.Principal, at model.Address, need model.Right) []ExplainedHop {
	if folder, creates := r.folderOfNewChannel(by, who, at, need); creates {
		return r.explainNewChannel(ctx, who, folder)
	}

	entity := access.Entity{Path: at.Path, Name: at.Name}
	c, there := r.tree.Lookup(at.Path)
	there = there && controller.Sees(r.rules.Decider(), by, &c)
	seen := there && controller.Sees(r.rules.Decider(), who, &c)
	asked := need
	need = max(need, model.RightView)
	if seen {
		declared, known := declare(&c, at.Name, &entity)
		switch {
		case !known || !r.Decide(who, entity, model.RightView, false).Allowed: // hidden and missing entries get the same text
			return []ExplainedHop{{Node: r.node, Known: true, Need: need, Code: model.CodeNoEntry, Text: "nothing of that name is there"}}
		case asked == model.RightNone:
			need = declared
		}
	}

	decision := r.Decide(who, entity, need, need > model.RightView)
	hops := []ExplainedHop{r.hopOf(who, &decision)}
	if decision.Allowed && !there {
		hops[0].Text += "; nothing is there now"
	}
	if seen && !controller.Own(&c) {
		hops = append(hops, r.explainer.Explain(ctx, who, at, need, c.Route)...)
	}
	return hops
}

func (r *Router) hopOf(who access.Principal, d *access.Decision) ExplainedHop {
	hop := ExplainedHop{Node: d.Node, Known: true, Allowed: d.Allowed, Rule: d.Rule, Has: d.Has, Need: d.Need, Text: d.Explain()}
	hop.Code, hop.Subject = d.Code()
	hop.Origin = r.originOf(who, d)
	if hop.Origin != "" {
		hop.Text += " (" + hop.Origin + ")"
	}
	return hop
}

// declare describes a context's entry in entity, and returns the right that it requires.
func declare(c *tree.Context, name string, entity *access.Entity) (model.Right, bool) {
	entity.Kind = c.Schema.Kind
	if name == "" {
		return model.RightView, true
	}
	if e, known := Settable(c.Schema, name); known {
		entity.Sort = e.sort
		entity.Secret = e.Secret
		entity.Local = e.Local
		if !e.Write {
			return model.RightView, true
		}
		return e.Right, true
	}
	if i := c.Schema.FunctionIndex(name); i >= 0 {
		entity.Sort = model.EntryFunction
		entity.Local = c.Schema.Functions[i].Local
		return c.Schema.Functions[i].Right, true
	}
	return model.RightNone, false
}

// originOf names the user, role or scope whose rule made a decision.
func (r *Router) originOf(who access.Principal, d *access.Decision) string {
	switch {
	case d.Scope != "" && who.Scope != nil:
		return d.Scope
	case d.Rule == 0 || who.Link != "":
		return ""
	}
	user, there := auth.EnabledUser(r.Commits.Tree, who.Chain.Person.Name)
	if !there {
		return ""
	}
	policy, err := r.rules.PolicyOfUser(r.tree, &user)
	if err != nil {
		return ""
	}
	role, rule := policy.Origin(d.Rule)
	switch role {
	case "":
		return fmt.Sprintf("rule %d of user %s", rule, who.Chain.Person.Name)
	case auth.RoleOwnRotas:
		return "the rota names the user"
	}
	return fmt.Sprintf("rule %d of role %s", rule, role)
}

// ExplainRight implements the function explain_right.
func (r *Router) ExplainRight(ctx context.Context, by access.Principal, g controller.Arguments) ([]model.Argument, error) {
	address, right, err := readQuestion(g.Text("address", ""), g.Text("right", ""))
	if err != nil {
		return nil, err
	}
	who, err := r.resolveUser(g.Text("user", ""))
	if err != nil {
		return nil, err
	}

	hops := r.Explain(ctx, by, who, address, right)
	table := &model.Table{Columns: []model.Column{
		{Name: "node", Type: model.TypeString}, {Name: "known", Type: model.TypeBool}, {Name: "allowed", Type: model.TypeBool}, {Name: "rule", Type: model.TypeInt64},
		{Name: "origin", Type: model.TypeString}, {Name: "has", Type: model.TypeString}, {Name: "need", Type: model.TypeString}, {Name: "text", Type: model.TypeString},
	}}
	for _, h := range hops {
		table.Rows = append(table.Rows, []model.Value{
			model.String(h.Node), model.Bool(h.Known), model.Bool(h.Allowed), model.Int64(int64(h.Rule)), model.String(h.Origin),
			model.String(h.Has.String()), model.String(h.Need.String()), model.String(h.Code.Plain(h.Text)),
		})
	}
	allowed, text := verdict(hops)
	return []model.Argument{{Name: "allowed", Value: model.Bool(allowed)}, {Name: "text", Value: model.String(text)}, {Name: "remedy", Value: model.String(hintFor(hops, g.Text("user", ""), address))}, {Name: "hops", Value: model.TableValue(table)}}, nil
}

// verdict reports whether all reachable nodes allow access, with the first denial or else this
// node's reason.
func verdict(hops []ExplainedHop) (allowed bool, text string) {
	for _, h := range hops {
		if h.Known && !h.Allowed {
			return false, h.Code.Plain(h.Text)
		}
	}
	return true, hops[0].Text
}

func readQuestion(address, right string) (model.Address, model.Right, error) {
	at, err := model.ParseAddress(address)
	if err != nil || right == "" {
		return at, model.RightNone, err
	}
	need, err := model.ParseRight(right)
	if err == nil && need == model.RightNone {
		err = model.Errorf(model.KindInvalid, "none is not a right that can be required: use view, operate, configure or administer")
	}
	return at, need, err
}

// resolveUser resolves a name to a local user or, if it contains @, to a user of a linked node.
func (r *Router) resolveUser(text string) (access.Principal, error) {
	if !strings.Contains(text, "@") {
		path, err := controller.UsersPath.Child(text)
		if err != nil {
			return access.Principal{}, err
		}
		if c, there := r.tree.Lookup(path); !there || c.Schema.Kind != controller.KindUser {
			return access.Principal{}, model.Errorf(model.KindInvalid, "there is no user %s here", text)
		}
		return auth.Principal(text, r.node), nil
	}
	person, err := access.ParsePerson(text)
	if err != nil {
		return access.Principal{}, err
	}
	for link, grant := range r.rules.Grants() {
		if grant.Node == person.Node {
			return access.Principal{Link: link, Chain: access.Chain{Person: person, Hops: []access.Hop{{Node: grant.Node, ID: grant.ID}}}}, nil
		}
	}
	return access.Principal{}, model.Errorf(model.KindInvalid, "nothing is granted to a node called %s", person.Node)
}

// ExplainSelf explains the caller's own access.
func (r *Router) ExplainSelf(ctx context.Context, who access.Principal, address, right string) (*apiv1.Explanation, error) {
	at, need, err := readQuestion(address, right)
	if err != nil {
		return nil, err
	}
	out := &apiv1.Explanation{}
	hops := r.Explain(ctx, who, who, at, need)
	out.Allowed, out.Text = verdict(hops)
	out.Remedy = hintFor(hops, who.Chain.Person.Name, at)
	for _, h := range hops {
		out.Hops = append(out.Hops, &apiv1.ExplainedHop{
			Node: h.Node, Allowed: h.Allowed, Known: h.Known, Rule: int32(h.Rule), Origin: h.Origin, Has: h.Has.String(), Need: h.Need.String(), Text: h.Code.Plain(h.Text),
		})
	}
	return out, nil
}

// hintFor returns a hint for the first denial, or "" if all reachable nodes allow access.
func hintFor(hops []ExplainedHop, who string, address model.Address) string {
	for _, h := range hops {
		if h.Known && !h.Allowed {
			return hint.Denial{Node: h.Node, Origin: h.Origin, Text: h.Text, Code: h.Code, Subject: h.Subject, Has: h.Has, Need: h.Need}.For(who, address)
		}
	}
	return ""
}

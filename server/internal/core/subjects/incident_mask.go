package subjects

import (
	"regexp"
	"slices"
	"strings"

	"banyan/access"
	"banyan/model"
	"banyan/tree"
)

// This file masks what the stored JSON of an incident or an entry says about hidden contexts. It edits
// the text, in which a user's own quotation marks are escaped.

// HiddenDesk replaces the name of a service desk that the reader may not see.
const HiddenDesk = "(hidden)"

const (
	settingRecord = "record"
	kindDesk      = "desk"
	ticketBegins  = `"ticket":{"holder":"`
)

var ticketDesk = regexp.MustCompile(regexp.QuoteMeta(ticketBegins) + `([^"]*)","desk":"[^"]*"`)

func mayBeOfIncident(at model.Address, v model.Value) bool {
	if at.Name != settingRecord && at.Name != SettingAbout || v.Type() != model.TypeString {
		return false
	}
	return strings.Contains(v.Text(), ticketBegins) || strings.Contains(v.Text(), `"sites":[`)
}

// incidentRecord masks a setting of the context at path. subject is nil if that has just been removed.
func (s Sight) incidentRecord(path model.Path, subject *access.Subject, text string) string {
	if subject != nil && !access.OfIncident(subject.Kind) {
		return text
	}
	if found := ticketDesk.FindStringSubmatch(text); found != nil {
		if holder := s.Holder(path, found[1]); holder != found[1] {
			text = strings.Replace(text, found[0], ticketBegins+holder+`","desk":"`+HiddenDesk+`"`, 1)
		}
	}
	for i := 0; subject != nil && i < len(subject.Quotes); i++ {
		text = s.withoutHiddenSites(subject.Quotes[i], text)
	}
	return text
}

// withoutHiddenSites replaces the hidden mount points of a quoted alert link-down with a visible one.
func (s Sight) withoutHiddenSites(alert access.Entity, text string) string {
	if alert.Subject == nil || len(alert.Subject.Sites) < 2 {
		return text
	}
	var sites []string
	for _, site := range alert.Subject.Sites {
		atOwner, _ := alert.Subject.Root.Below(site)
		sites = append(sites, atOwner.String())
	}
	known := s.knownSites(alert, sites)
	if len(known) == 0 { // the whole context is hidden
		return text
	}

	list := func(paths ...string) string { return `"` + strings.Join(paths, `","`) + `"` }
	text = strings.ReplaceAll(text, `"sites":[`+list(sites...), `"sites":[`+list(known...))
	if !slices.Contains(known, sites[0]) {
		text = strings.ReplaceAll(text, `"site":`+list(sites[0]), `"site":`+list(known[0]))
	}
	return text
}

// TenantHolder begins the holder of a ticket whose desk is a tenant's, in the form tenant:NAME/DESK. It
// has no node's ID, so that it stays valid when the tenant moves.
const TenantHolder = "tenant:"

// TenantDesk returns the path of the desk that holds an incident's ticket, if that is a desk of the
// tenant above the incident.
func TenantDesk(incident model.Path, holder string) (model.Path, bool) {
	rest, ofTenant := strings.CutPrefix(holder, TenantHolder)
	tenant, desk, _ := strings.Cut(rest, "/")
	above, _, inside := strings.Cut(incident.String(), "/tenants/"+tenant+"/")
	path, err := model.ParsePath(above + "/tenants/" + tenant + "/desks/" + desk)
	return path, ofTenant && inside && err == nil
}

// Holder returns the holder of an incident's ticket, NODE/DESK, with HiddenDesk as the name if the reader
// may not see that desk. For a desk that is not in the tree, a user needs the right on a local one of
// its name. An export leaves such a holder as it is, because the desk may be at its consumer.
func (s Sight) Holder(incident model.Path, holder string) string {
	node, name, _ := strings.Cut(holder, "/")
	desk, found := TenantDesk(incident, holder)
	if !found {
		desk = below(model.Root, "/desks/"+name)
	}
	for root := incident; !found && !root.IsRoot(); {
		root = root.Parent()
		at := below(root, "/desks/"+name)
		s.Tree.Walk(at, nil, func(c *tree.Context) bool {
			found = c.Path == at && c.Schema.Kind == kindDesk && c.ID.Node.String() == node
			return false
		})
		if found {
			desk = at
		}
	}

	if !found && s.IsExport || s.Sees(access.Entity{Path: desk, Kind: kindDesk}) {
		return holder
	}
	return node + "/" + HiddenDesk
}

package controller

import (
	"context"
	"slices"
	"strings"

	"banyan/model"
	"banyan/tree"
)

// KindEvents is the kind of the contexts that stand for logs of what happens.
const KindEvents = "events"

// KindDevices is the kind of the one context below which devices are.
const KindDevices = "devices"

const KindRules = "rules"

// Kinds that links are made of.
const (
	KindLinks  = "links"
	KindLink   = "link"
	KindExport = "export"
	KindMount  = "mount"
)

var RulesPath = model.MustPath("/rules")

var SearchesPath = model.MustPath("/searches")

type OwnPlace struct {
	Path    model.Path
	Kind    string
	Label   string
	folders bool // folders may be made below it
}

// OwnPlaces are the contexts that every node begins with.
var OwnPlaces = []OwnPlace{
	{SystemPath, KindNode, "This node", false},
	{UsersPath, KindFolder, "Users", false},
	{RolesPath, KindFolder, "Roles", false},
	{DevicesPath, KindDevices, "Devices", true},
	{EventsPath, KindEvents, "Events", false},
	{AlertsPath, KindEvents, "Alerts", false},
	{RulesPath, KindRules, "Rules", true},
	{SearchesPath, KindFolder, "Searches", false},
	{LinksPath, KindLinks, "Links", false},
	{ExportsPath, KindFolder, "Exports", false},
	{MountsPath, KindFolder, "Mounts", false},
}

// Where the own contexts of a node are.
var (
	SystemPath  = model.MustPath("/system")
	UsersPath   = model.MustPath("/users")
	RolesPath   = model.MustPath("/roles")
	DevicesPath = model.MustPath("/devices")
	EventsPath  = model.MustPath("/events")
	AlertsPath  = model.MustPath("/events/alerts")
	LinksPath   = model.MustPath("/links")
	ExportsPath = model.MustPath("/exports")
	MountsPath  = model.MustPath("/mounts")
)

// Folders are contexts that hold others and nothing else.
type Folders struct{ Passive }

// Check keeps folders out of the places that have a meaning, and those that every node has where they are.
func (Folders) Check(_ context.Context, p *Proposal) error {
	if p.Op == OpSet {
		return nil
	}
	for _, place := range OwnPlaces {
		if p.Op == OpRemove && p.Path == place.Path {
			return model.Errorf(model.KindUnsupported, "every node has %s", p.Path)
		}
		if p.Op == OpCreate && !place.folders && place.Path.Contains(p.Path) {
			return model.Errorf(model.KindUnsupported, "there are no folders below %s", place.Path)
		}
	}
	return nil
}

var FolderSchema = model.Schema{Kind: KindFolder, Description: "A place for other contexts."}

// SettingHosts names what the API's certificate is for.
const SettingHosts = "api_hosts"

// APIHosts are the names for the API's certificate.
func APIHosts(t *tree.Tree) []string {
	c, there := t.Lookup(SystemPath)
	if !there {
		return []string{"localhost"}
	}
	var hosts []string
	for host := range strings.SplitSeq(c.SettingNamed(SettingHosts).Text(), ",") {
		if host = strings.TrimSpace(host); host != "" {
			hosts = append(hosts, host)
		}
	}
	if len(hosts) == 0 {
		return []string{"localhost"}
	}
	return hosts
}

const SettingPath = "path"

const SettingLink = "link"

const SettingLinks = "links"

// ExportedTo are the links over which an export is shown. Earlier versions knew one, in another setting: it is read as well, as another node may
// still have it.
func ExportedTo(setting func(string) model.Value) []string {
	to := SplitList(setting(SettingLinks).Text())
	if one := setting(SettingLink).Text(); one != "" && !slices.Contains(to, one) {
		to = append(to, one)
	}
	return to
}

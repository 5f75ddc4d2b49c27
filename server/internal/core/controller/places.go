package controller

import (
	"context"
	"slices"
	"strings"

	"banyan/model"
	"banyan/tree"
)

// KindEvents is the kind of the contexts that represent event logs.
const KindEvents = "events"

// KindDevices is the kind of /devices, the parent of all devices.
const KindDevices = "devices"

// KindRules is the kind of /rules.
const KindRules = "rules"

// Kinds of the contexts that define links.
const (
	KindLinks  = "links"
	KindLink   = "link"
	KindExport = "export"
	KindMount  = "mount"
)

// RulesPath is the folder of rules.
var RulesPath = model.MustPath("/rules")

// SearchesPath is the folder of saved searches.
var SearchesPath = model.MustPath("/searches")

// OwnPlace describes a built-in context.
type OwnPlace struct {
	Path    model.Path
	Kind    string
	Label   string
	folders bool // users may create folders below it
}

// OwnPlaces are the built-in contexts of every node.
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

// Paths of the built-in contexts.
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

// Folders is the controller of folders, which only hold other contexts.
type Folders struct{ Passive }

// Check refuses to remove a built-in context, or to create a folder below one that does not allow
// folders.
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

// FolderSchema is the schema of a plain folder.
var FolderSchema = model.Schema{
	Kind: KindFolder, Description: "A folder for other contexts.",
	Traits: model.Traits{Status: model.ByQuality, Sends: model.SendsNothing, Stops: model.StopsNothing, Tenants: model.Allowed, Displays: model.ShowsAll, Undo: model.Allowed},
}

// SettingHosts lists the host names in the API's certificate.
const SettingHosts = "api_hosts"

// APIHosts returns the host names for the API's certificate.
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

// SettingPath is the setting that holds a mount's mount point.
const SettingPath = "path"

// SettingLink is the setting that names the link of a mount, or the single link of an older export.
const SettingLink = "link"

// SettingLinks is the setting that lists the links to which an export is granted.
const SettingLinks = "links"

// ExportedTo returns the links to which an export is granted. It also reads the single-link setting
// of earlier versions, which other nodes may still have.
func ExportedTo(setting func(string) model.Value) []string {
	to := SplitList(setting(SettingLinks).Text())
	if single := setting(SettingLink).Text(); single != "" && !slices.Contains(to, single) {
		to = append(to, single)
	}
	return to
}

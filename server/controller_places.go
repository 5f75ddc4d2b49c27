package server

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

var rulesPath = model.MustPath("/rules")

var searchesPath = model.MustPath("/searches")

type ownPlace struct {
	path    model.Path
	kind    string
	label   string
	folders bool // folders may be made below it
}

// ownPlaces are the contexts that every node begins with.
var ownPlaces = []ownPlace{
	{systemPath, KindNode, "This node", false},
	{usersPath, KindFolder, "Users", false},
	{rolesPath, KindFolder, "Roles", false},
	{devicesPath, KindDevices, "Devices", true},
	{eventsPath, KindEvents, "Events", false},
	{alertsPath, KindEvents, "Alerts", false},
	{rulesPath, KindRules, "Rules", true},
	{searchesPath, KindFolder, "Searches", false},
	{linksPath, KindLinks, "Links", false},
	{exportsPath, KindFolder, "Exports", false},
	{mountsPath, KindFolder, "Mounts", false},
}

// Where the own contexts of a node are.
var (
	systemPath  = model.MustPath("/system")
	usersPath   = model.MustPath("/users")
	rolesPath   = model.MustPath("/roles")
	devicesPath = model.MustPath("/devices")
	eventsPath  = model.MustPath("/events")
	alertsPath  = model.MustPath("/events/alerts")
	linksPath   = model.MustPath("/links")
	exportsPath = model.MustPath("/exports")
	mountsPath  = model.MustPath("/mounts")
)

// folders are contexts that hold others and nothing else.
type folders struct{ passive }

// Check keeps folders out of the places that have a meaning, and those that every node has where they are.
func (folders) Check(_ context.Context, p *Proposal) error {
	if p.Op == OpSet {
		return nil
	}
	for _, place := range ownPlaces {
		if p.Op == OpRemove && p.Path == place.path {
			return model.Errorf(model.KindUnsupported, "every node has %s", p.Path)
		}
		if p.Op == OpCreate && !place.folders && place.path.Contains(p.Path) {
			return model.Errorf(model.KindUnsupported, "there are no folders below %s", place.path)
		}
	}
	return nil
}

var folderSchema = model.Schema{Kind: KindFolder, Description: "A place for other contexts."}

// settingHosts names what the API's certificate is for.
const settingHosts = "api_hosts"

// apiHosts are the names for the API's certificate.
func apiHosts(t *tree.Tree) []string {
	c, there := t.Lookup(systemPath)
	if !there {
		return []string{"localhost"}
	}
	var hosts []string
	for host := range strings.SplitSeq(c.SettingNamed(settingHosts).Text(), ",") {
		if host = strings.TrimSpace(host); host != "" {
			hosts = append(hosts, host)
		}
	}
	if len(hosts) == 0 {
		return []string{"localhost"}
	}
	return hosts
}

const settingPath = "path"

const settingLink = "link"

const settingLinks = "links"

// exportedTo are the links over which an export is shown. Earlier versions knew one, in another setting: it is read as well, as another node may
// still have it.
func exportedTo(setting func(string) model.Value) []string {
	to := splitList(setting(settingLinks).Text())
	if one := setting(settingLink).Text(); one != "" && !slices.Contains(to, one) {
		to = append(to, one)
	}
	return to
}

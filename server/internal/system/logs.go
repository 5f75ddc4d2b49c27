package system

import (
	"banyan/logging"
	"banyan/model"
	"banyan/server/internal/config"
	"banyan/server/internal/controller"
	"banyan/tree"
)

// The settings of /system for the log. What the configuration file says holds where they are empty.
const (
	SettingLogLevel  = "log_level"
	SettingLogFormat = "log_format"
)

var logSettings = []model.Setting{
	{Name: SettingLogLevel, Type: model.TypeString, Right: model.RightAdminister,
		Description: "Which lines are logged: trace, debug, info, warn, error or off, and of single components behind commas, like info,peering=debug,store.mirror=trace. Empty is what the configuration file says. It holds at once."},
	{Name: SettingLogFormat, Type: model.TypeString, Right: model.RightAdminister,
		Description: "In which form: text or json. Empty is what the configuration file says. It holds at once."},
}

// checkLog refuses settings that mean nothing.
func checkLog(p *controller.Proposal) error {
	wanted := config.LogOptions{Level: p.After(SettingLogLevel).Text(), Format: p.After(SettingLogFormat).Text()}
	return wanted.Validate()
}

// observeSettings makes what the node is set to itself hold at once.
func (n *System) observeSettings(changed []tree.Context, _ []tree.Tombstone) {
	for i := range changed {
		if changed[i].Path == controller.SystemPath {
			n.setLog()
		}
	}
}

// setLog makes the log what is set. A program around the node that has a log of its own keeps it.
func (n *System) setLog() {
	log, changes := n.Log.(*logging.Log)
	c, there := n.Tree.Lookup(controller.SystemPath)
	if !changes || !there {
		return
	}
	levels, format := log.Beginning()
	if text := c.SettingNamed(SettingLogLevel).Text(); text != "" {
		set, err := logging.ParseLevels(text, levels.All)
		if err != nil {
			n.Log.Error("the log level cannot be read", "error", err)
			return
		}
		levels = set
	}
	if text := c.SettingNamed(SettingLogFormat).Text(); text != "" {
		format = text
	}
	log.Set(levels, format)
}

package system

import (
	"banyan/internal/logging"
	"banyan/model"
	"banyan/server/internal/core/config"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// The logging settings of /system. Where they are empty, the configuration file applies.
const (
	SettingLogLevel  = "log_level"
	SettingLogFormat = "log_format"
)

var logSettings = []model.Setting{
	model.TextOption(SettingLogLevel, model.Plain,
		"Log level: trace, debug, info, warn, error or off. Add levels for single components after commas, as in info,peering=debug,store.mirror=trace. Empty uses the configuration file. Takes effect immediately.").ForAdministrators(),
	model.TextOption(SettingLogFormat, model.Plain, "Log format: text or json. Empty uses the configuration file. Takes effect immediately.").ForAdministrators(),
}

// checkLog refuses an invalid level or format.
func checkLog(p *controller.Proposal) error {
	wanted := config.LogOptions{Level: p.After(SettingLogLevel).Text(), Format: p.After(SettingLogFormat).Text()}
	return wanted.Validate()
}

// observeSettings applies changes to the settings of /system at once.
func (n *System) observeSettings(changed []tree.Context, _ []tree.Tombstone) {
	for i := range changed {
		if changed[i].Path == controller.SystemPath {
			n.setLog()
		}
	}
}

// setLog applies the logging settings. A logger that an embedding program supplied is left as it
// is.
func (n *System) setLog() {
	log, adjustable := n.Log.(*logging.Log)
	c, there := n.Tree.Lookup(controller.SystemPath)
	if !adjustable || !there {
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

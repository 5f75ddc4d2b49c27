package config

import (
	"banyan/logging"

	"github.com/hashicorp/go-hclog"
)

// NewLogger makes the logger that the options ask for, named for the node. Its levels and its form change with the settings of the node's own context.
func NewLogger(o LogOptions, node string) hclog.Logger {
	levels, err := logging.ParseLevels(o.Level, hclog.Info)
	log := logging.New(logging.Config{Name: node, Levels: levels, Format: o.Format})
	if err != nil { // LoadFile has checked them
		log.Error("the log level of the configuration file cannot be read", "error", err)
	}
	return log
}

func (o *LogOptions) Validate() error {
	if _, err := logging.ParseLevels(o.Level, hclog.Info); err != nil {
		return err
	}
	return logging.CheckFormat(o.Format)
}

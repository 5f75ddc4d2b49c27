package config

import (
	"banyan/internal/logging"

	"github.com/hashicorp/go-hclog"
)

// NewLogger returns a logger with these options, named after the node. The settings of /system can
// change its levels and format at run time.
func NewLogger(o LogOptions, node string) hclog.Logger {
	levels, err := logging.ParseLevels(o.Level, hclog.Info)
	log := logging.New(logging.Config{Name: node, Levels: levels, Format: o.Format})
	if err != nil { // LoadFile has checked them
		log.Error("the log level of the configuration file cannot be read", "error", err)
	}
	return log
}

// Validate checks the level and the format.
func (o *LogOptions) Validate() error {
	if _, err := logging.ParseLevels(o.Level, hclog.Info); err != nil {
		return err
	}
	return logging.CheckFormat(o.Format)
}

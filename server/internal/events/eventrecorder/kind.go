package eventrecorder

import (
	"context"
	"time"

	"banyan/access"
	"banyan/internal/text/shipper"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// LogPaths are the paths of the logs in the tree.
var LogPaths = [model.Logs]model.Path{model.LogEvent: controller.EventsPath, model.LogAlert: controller.AlertsPath}

// Settings of a log.
const (
	SettingKeepFor  = "keep_for"
	settingMaxBytes = "max_bytes"
)

// Variables of a log. The severity counters are in order of severity.
const (
	variableEventsDebug = iota
	variableEventsInfo
	variableEventsNotice
	variableEventsWarning
	variableEventsError
	variableEventsCritical
	variableEventsDropped
	variableEventsRate
	variableEventsOldest
	variableEventsNewest
	variableEventsBytes
	variableEventsUnindexed
	variableEventsLost
	variableEventsRefused
	variableEventsCompacted
	variableEventsCompactedBytes
	variableEventsBacklog
)

// EventsSchema is the schema of a log's context.
var EventsSchema = model.Schema{
	Kind: controller.KindEvents, Description: "An event log.",
	Traits: model.Traits{Status: model.ByQuality, Sends: model.SendsNothing, Stops: model.StopsNothing, Tenants: model.Refused, Displays: model.ShowsAll, Undo: model.Allowed},
	Form: model.Form{
		{Setting: "max_bytes", Unit: "bytes"},
	},
	Settings: []model.Setting{
		model.Option(SettingKeepFor, model.Retention, model.Duration(30*24*time.Hour), "How long events are stored, at least 1m. With 0, only the size limit applies."),
		model.Option(settingMaxBytes, model.Retention, model.Int64(0), "Maximum size of the log, at least 8388608 (8 MiB). 0 means a quarter of the disk. The oldest events are deleted first.").In("B"),
		shipper.Setting("Whether JSON that is sent to this log over HTTP or MQTT is also read with the keys of journald, syslog-ng and other log shippers."),
	},
	Variables: []model.Variable{
		variableEventsDebug:    {Name: "debug", Type: model.TypeInt64, Description: "Total debug events stored, including those since deleted."},
		variableEventsInfo:     {Name: "info", Type: model.TypeInt64, Description: "Total info events stored, including those since deleted."},
		variableEventsNotice:   {Name: "notice", Type: model.TypeInt64, Description: "Total notice events stored, including those since deleted."},
		variableEventsWarning:  {Name: "warning", Type: model.TypeInt64, Description: "Total warning events stored, including those since deleted."},
		variableEventsError:    {Name: "error", Type: model.TypeInt64, Description: "Total error events stored, including those since deleted."},
		variableEventsCritical: {Name: "critical", Type: model.TypeInt64, Description: "Total critical events stored, including those since deleted."},
		variableEventsDropped:  {Name: "dropped", Type: model.TypeInt64, Description: "Total events deleted because of the age or size limit."},
		variableEventsRate:     {Name: "rate", Type: model.TypeFloat64, Unit: "1/s", Description: "Recent rate of incoming events."},
		variableEventsOldest:   {Name: "oldest", Type: model.TypeTime, Description: "Arrival time of the oldest stored event."},
		variableEventsNewest:   {Name: "newest", Type: model.TypeTime, Description: "Arrival time of the newest event."},
		variableEventsBytes:    {Name: "bytes", Type: model.TypeInt64, Unit: "B", Description: "Disk space used."},
		variableEventsUnindexed: {Name: "unindexed", Type: model.TypeDuration,
			Description: "Age of the oldest event that is not yet in the full-text index. Such events are still found, but more slowly."},
		variableEventsLost: {Name: "lost", Type: model.TypeInt64,
			Description: "Events that other nodes deleted before they could be replicated here, and those in lost files of this node. The function gaps lists them."},
		variableEventsRefused: {Name: "refused", Type: model.TypeTime,
			Description: "Since when events are refused, because the remaining disk space is reserved for alerts and settings. Empty while events are accepted."},
		variableEventsCompacted:      {Name: "compacted", Type: model.TypeInt64, Description: "How many of the stored events are compacted."},
		variableEventsCompactedBytes: {Name: "compacted_bytes", Type: model.TypeInt64, Unit: "B", Description: "The disk space that the compacted events take."},
		variableEventsBacklog:        {Name: "compaction_backlog", Type: model.TypeInt64, Unit: "B", Description: "The size of the full files that wait to be compacted."},
	},
	Functions: append(quarantineFunctions, gapsFunction, discardFunction, compactFunction),
}

// ShipperFormats returns the log's setting shipper_formats.
func (e *Log) ShipperFormats() bool {
	c, exists := e.tree.Lookup(e.Path())
	return exists && c.SettingNamed(shipper.SettingName).Equal(model.Bool(true))
}

// eventLogs is the controller of the contexts of logs.
type eventLogs struct {
	controller.Passive
	logs [model.Logs]*Log
}

// Check refuses retention limits that are too small to enforce.
func (eventLogs) Check(_ context.Context, p *controller.Proposal) error {
	if v, given := p.Given(SettingKeepFor); given && v.Duration() != 0 && v.Duration() < time.Minute {
		return model.Errorf(model.KindInvalid, "%s must be at least 1m, or 0 for no age limit", SettingKeepFor)
	}
	if v, given := p.Given(settingMaxBytes); given && v.Int64() != 0 && v.Int64() < 8<<20 {
		return model.Errorf(model.KindInvalid, "%s must be at least 8388608 (8 MiB), or 0 for a quarter of the disk", settingMaxBytes)
	}

	for _, s := range p.Settings {
		shortens := p.At != nil && EventsSchema.Declared(s.Name).Shortens(p.At.SettingNamed(s.Name), p.After(s.Name))
		if shortens && !p.Rights.Covers(p.By, model.Everything, model.RightConfigure) {
			return model.Errorf(model.KindDenied, "a lower %s deletes the events of all contexts, so it needs the right to configure /**", s.Name)
		}
	}
	return nil
}

// Call runs a function of a log.
func (c eventLogs) Call(ctx context.Context, at *tree.Context, function string, arguments []model.Argument, by access.Principal) ([]model.Argument, error) {
	log := c.logs[model.LogEvent]
	key := controller.ArgumentsOf(arguments)["key"].Int64()
	if at.Path == controller.AlertsPath {
		log = c.logs[model.LogAlert]
	}
	switch function {
	case functionCompact:
		return log.compact(ctx)
	case functionGaps:
		return log.gaps(ctx)
	case functionDiscard:
		return nil, log.discardLost(ctx)
	case FunctionQuarantine:
		return log.quarantine(ctx)
	case FunctionRetry:
		return log.Retry(ctx, at.ID, model.EventKey(key), by)
	case FunctionDrop:
		return nil, log.drop(ctx, at.ID, model.EventKey(key), by)
	}
	return nil, model.Errorf(model.KindUnsupported, "a log has no function %s", function)
}

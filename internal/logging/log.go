package logging

import (
	"io"
	"log"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"banyan/model"

	"github.com/hashicorp/go-hclog"
)

// Log formats.
const (
	Text = "text"
	JSON = "json"
)

// CheckFormat refuses an unknown log format. Empty means Text.
func CheckFormat(format string) error {
	if format != "" && format != Text && format != JSON {
		return model.Errorf(model.KindInvalid, "log format %s is neither text nor json", quoted(format))
	}
	return nil
}

// Config of a Log.
type Config struct {
	Name   string    // the program's name, prefixed to each component
	Levels Levels    // initial levels
	Format string    // initial format
	Output io.Writer // os.Stderr when nil
}

// Log is a root logger. It controls the levels and format of all loggers derived from it, and
// changes apply from their next line.
type Log struct {
	*logger
	control *control
	levels  Levels // initial levels
	format  string

	mu         sync.Mutex // guards the rest
	configured Levels     // as given to Set
	raised     *Levels    // nil unless Raise applies
}

// HasComponent reports whether a logger has been made for a top-level component.
func (l *Log) HasComponent(name string) bool {
	_, has := l.control.named.Load(name)
	return has
}

// control is the state shared by all loggers of a Log.
type control struct {
	levels atomic.Pointer[Levels]
	json   atomic.Bool
	tap    atomic.Pointer[func(Line)]
	named  sync.Map // its keys are the top-level components
}

// New makes a Log.
func New(cfg Config) *Log {
	if cfg.Output == nil {
		cfg.Output = os.Stderr
	}
	c := &control{}
	newLogger := func(json bool) hclog.Logger {
		return hclog.New(&hclog.LoggerOptions{Name: cfg.Name, Level: hclog.Trace, JSONFormat: json, Output: cfg.Output})
	}
	l := &Log{logger: &logger{control: c, text: newLogger(false), json: newLogger(true)}, control: c, levels: cfg.Levels, format: cfg.Format}
	l.Set(cfg.Levels, cfg.Format)
	return l
}

// Beginning returns the initial levels and format.
func (l *Log) Beginning() (Levels, string) { return l.levels, l.format }

// Set changes the levels and format.
func (l *Log) Set(levels Levels, format string) {
	l.change(func() { l.configured = levels })
	l.control.json.Store(format == JSON)
}

// Raise makes the log more verbose for a time, by also writing the lines that levels enables. It
// replaces an earlier call, and never hides a line.
func (l *Log) Raise(levels Levels, length time.Duration) {
	l.change(func() { l.raised = &levels })
	time.AfterFunc(length, func() {
		l.change(func() {
			if l.raised == &levels {
				l.raised = nil
			}
		})
	})
}

// change runs apply under the lock, and then publishes the effective levels.
func (l *Log) change(apply func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	apply()
	levels := l.configured
	if l.raised != nil {
		levels = levels.union(l.raised)
	}
	l.control.levels.Store(&levels)
}

// logger is one component's logger. It holds both formats, because the format can change at any
// time.
type logger struct {
	control    *control
	component  string
	text, json hclog.Logger
	cached     atomic.Pointer[cachedLevel]
}

// cachedLevel caches a component's level for one Levels value.
type cachedLevel struct {
	from  *Levels
	level hclog.Level
}

var _ hclog.Logger = (*logger)(nil)

// GetLevel returns the current level.
func (l *logger) GetLevel() hclog.Level {
	levels := l.control.levels.Load()
	k := l.cached.Load()
	if k == nil || k.from != levels {
		k = &cachedLevel{levels, levels.levelOf(l.component)}
		l.cached.Store(k)
	}
	return k.level
}

func (l *logger) out() hclog.Logger {
	if l.control.json.Load() {
		return l.json
	}
	return l.text
}

// Log writes a line if its level is enabled.
func (l *logger) Log(level hclog.Level, msg string, args ...any) {
	if own := l.GetLevel(); own != hclog.Off && level >= own {
		l.out().Log(level, msg, args...)
		l.tapLine(level, msg, args)
	}
}

// Trace writes a line.
func (l *logger) Trace(msg string, args ...any) { l.Log(hclog.Trace, msg, args...) }

// Debug writes a line.
func (l *logger) Debug(msg string, args ...any) { l.Log(hclog.Debug, msg, args...) }

// Info writes a line.
func (l *logger) Info(msg string, args ...any) { l.Log(hclog.Info, msg, args...) }

// Warn writes a line.
func (l *logger) Warn(msg string, args ...any) { l.Log(hclog.Warn, msg, args...) }

// Error writes a line.
func (l *logger) Error(msg string, args ...any) { l.Log(hclog.Error, msg, args...) }

func (l *logger) enabled(level hclog.Level) bool {
	own := l.GetLevel()
	return own != hclog.Off && level >= own
}

// IsTrace reports whether such lines are written.
func (l *logger) IsTrace() bool { return l.enabled(hclog.Trace) }

// IsDebug reports whether such lines are written.
func (l *logger) IsDebug() bool { return l.enabled(hclog.Debug) }

// IsInfo reports whether such lines are written.
func (l *logger) IsInfo() bool { return l.enabled(hclog.Info) }

// IsWarn reports whether such lines are written.
func (l *logger) IsWarn() bool { return l.enabled(hclog.Warn) }

// IsError reports whether such lines are written.
func (l *logger) IsError() bool { return l.enabled(hclog.Error) }

// ImpliedArgs returns the key/value pairs added to every line.
func (l *logger) ImpliedArgs() []any { return l.text.ImpliedArgs() }

// With returns a logger that adds key/value pairs to every line.
func (l *logger) With(args ...any) hclog.Logger {
	return &logger{control: l.control, component: l.component, text: l.text.With(args...), json: l.json.With(args...)}
}

// Name returns the program and component name.
func (l *logger) Name() string { return l.text.Name() }

// Named returns the logger of a subcomponent.
func (l *logger) Named(name string) hclog.Logger {
	if l.component == "" {
		l.control.named.Store(name, true)
	}
	return &logger{
		control: l.control, component: strings.TrimPrefix(l.component+"."+name, "."), text: l.text.Named(name), json: l.json.Named(name),
	}
}

// ResetNamed returns a logger with exactly this component name.
func (l *logger) ResetNamed(name string) hclog.Logger {
	return &logger{control: l.control, component: name, text: l.text.ResetNamed(name), json: l.json.ResetNamed(name)}
}

// SetLevel does nothing: levels belong to the Log.
func (*logger) SetLevel(hclog.Level) {}

// StandardWriter returns a writer for libraries that log to an io.Writer.
func (l *logger) StandardWriter(*hclog.StandardLoggerOptions) io.Writer { return lineWriter{l} }

// StandardLogger returns a logger for libraries that use package log.
func (l *logger) StandardLogger(*hclog.StandardLoggerOptions) *log.Logger {
	return log.New(lineWriter{l}, "", 0)
}

// lineWriter logs each write at level info.
type lineWriter struct{ to *logger }

// Write writes a line.
func (w lineWriter) Write(line []byte) (int, error) {
	w.to.Info(strings.TrimSpace(string(line)))
	return len(line), nil
}

package logging

import (
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"
)

// Line is one line of a log, before it is formatted.
type Line struct {
	Time      time.Time   `json:"time"`
	Level     string      `json:"level"`
	Component string      `json:"component,omitempty"`
	Message   string      `json:"message"`
	Fields    [][2]string `json:"fields,omitempty"` // keys and values, in their order
}

// Tap registers a function that is called with each line written from now on. The function must
// neither block nor log.
func (l *Log) Tap(receive func(Line)) { l.control.tap.Store(&receive) }

func (l *logger) tapLine(level hclog.Level, message string, args []any) {
	receive := l.control.tap.Load()
	if receive == nil {
		return
	}
	line := Line{Time: time.Now(), Level: level.String(), Component: l.component, Message: message}
	for pair := range slices.Chunk(slices.Concat(l.ImpliedArgs(), args), 2) {
		line.Fields = append(line.Fields, [2]string{fmt.Sprint(pair[0]), fmt.Sprint(pair[1:]...)})
	}
	(*receive)(line)
}

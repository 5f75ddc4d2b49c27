package mapping

import (
	"slices"
	"strings"

	"banyan/internal/text/lineprotocol"
	"banyan/model"
)

// influxRecords reads InfluxDB line protocol into records that have the form of Telegraf's JSON. A malformed
// line whose series is known gives an unreadable record, so that only that series becomes bad.
func influxRecords(c *Content) (records []*Content, err error) {
	text, ok := c.text()
	switch {
	case !ok:
		return nil, c.notText()
	case text == "":
		return nil, errEmpty
	case text[0] == '{':
		return nil, model.Errorf(model.KindInvalid, "the message is JSON or a form, not line protocol")
	}

	for line := range lineprotocol.Lines(text) {
		if line.Measurement != "" {
			records = append(records, influxRecord(line))
		}
		if line.Err != nil && err == nil {
			err = model.Errorf(model.KindInvalid, "line %d: %v", line.Number, line.Err)
		}
	}

	if !slices.ContainsFunc(records, (*Content).IsJSON) && !strings.Contains(text, "=") {
		return nil, err // this is prose, whose first word names no series
	}
	return records, err
}

func influxRecord(line *lineprotocol.Line) *Content {
	record := &Content{Series: &Series{name: line.Measurement, tags: line.Tags}, Payload: []byte(line.Text), parsed: true}
	if line.Err != nil {
		record.err = model.Errorf(model.KindInvalid, "%v", line.Err)
		return record
	}

	tags := map[string]any{}
	for key, value := range line.Tags {
		tags[key] = value
	}
	metric := map[string]any{"name": line.Measurement, "tags": tags, "fields": line.Fields}
	if line.Timestamp != "" {
		metric["timestamp"] = line.Timestamp
	}
	record.value = metric
	return record
}

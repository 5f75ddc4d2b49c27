package lifecycle

import (
	"bytes"
	"encoding/json"
	"os"
	"reflect"
	"testing"

	"banyan/model"
)

// fullRecord returns a record in which every field is set.
func fullRecord() *Record {
	r := &Record{}
	r.ID = "id"
	r.Definition = model.MustPath("/alerts/hot")
	r.Path = model.MustPath("/devices/oven")
	r.Variable = "temperature"
	r.Named = []model.Path{model.MustPath("/devices/named")}
	r.Divisible = true
	r.Stray = true
	r.Key = "key"
	r.Subject = model.ContextID{Node: model.NodeID{1}, Number: 1}
	r.Identity = "identity"

	r.Severity = model.SeverityWarning
	r.Message = "message"
	r.Value = "value"
	r.Labels = map[string]string{"label": "a"}
	r.Since = 1
	r.Began = 28
	r.Updated = 2
	r.Count = 3
	r.Sources = []model.Path{model.MustPath("/devices/source")}
	r.PlainLabels = []string{"label"}
	r.Affected = 4
	r.Covers = []model.Path{model.MustPath("/devices/covered")}
	r.Behind = model.MustPath("/devices/behind")
	r.Blinded = []Blinded{{Definition: model.MustPath("/alerts/warm"), Check: "check", Path: model.MustPath("/devices/blind"), Severity: model.SeverityCritical}}
	r.Local = true
	r.Clearable = true
	r.SharedDrill = true

	r.Current = "current"
	r.Label = "label"
	r.Unit = "unit"
	r.Limit = "limit"
	r.Description = "description"
	r.Runbook = "runbook"
	r.Basis = "basis"
	r.Inputs = 5
	r.Thresholds = Thresholds{Warning: "80", Critical: "90"}
	r.Alarm = Alarm{
		Device: model.ContextID{Node: model.NodeID{2}, Number: 2}, Key: "alarm", Child: "child", Occurrence: "occurrence", Awaiting: 1, Listed: true,
		Answer: Answer{To: 2, Given: 6, Refused: true, Tried: 7},
	}
	r.Series = map[string]string{"series": "b"}
	r.Annotations = map[string]string{"annotation": "c"}

	r.Active = true
	r.ClearedAt = 8
	r.Ceased = 29
	r.ClosedAt = 9
	r.Expires = 10
	r.Unknown = "unknown"
	r.Missing = true
	r.Flapping = true
	r.Escalated = true
	r.Worsened = 11
	r.WorseAt = 12
	r.Peak = Peak{Severity: model.SeverityCritical, Left: 13}
	r.Levels = []Level{{Severity: model.SeverityCritical, Until: 13}}
	r.Quiet = true
	r.Recovered = "recovered"
	r.Previous = End{ID: "previous", At: 14, Withdrawn: true, Reason: "reason"}
	r.Earlier = Recoveries{Since: 15, Until: 16}
	r.Interrupted = []Recoveries{{Since: 30, Until: 31}}
	r.SetBack = 17

	r.AcknowledgedBy = "alice@hq"
	r.AcknowledgedAt = 18
	r.AssignedTo = "bob@hq"
	r.ShelvedAt = 19
	r.ShelvedUntil = 20
	r.Shelf = Shelf{Severity: model.SeverityWarning, Missing: true, Until: 21}
	r.Maintenance = model.MustPath("/maintenance/now")
	r.MaintenanceEnd = 22
	r.QuietInWindow = true
	r.Happened = 23
	r.ExpectedIn = model.MustPath("/maintenance/then")

	r.Raises = []model.Time{24}
	r.Event = 25
	r.Log = 1
	r.Due = []Due{{Alert: "id", Trigger: Raised}}
	r.Timeline = []Entry{{Serial: 26, Alert: "id", Time: 27, Kind: Commented, By: "carol@hq", Via: []string{"hq"}, Text: "text", Token: "token"}}
	return r
}

// The order of the keys counts too: package subjects reads a stored record only up to "key".
func TestRecordKeepsItsStoredForm(t *testing.T) {
	for file, record := range map[string]*Record{"testdata/record-full.json": fullRecord(), "testdata/record-empty.json": {}} {
		stored, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		stored = bytes.TrimSpace(stored)

		encoded, err := json.Marshal(record)
		if err != nil || !bytes.Equal(encoded, stored) {
			t.Errorf("%s: encoded as\n%s\nwant\n%s\nerror: %v", file, encoded, stored, err)
		}

		decoded := &Record{}
		if err := json.Unmarshal(stored, decoded); err != nil || !reflect.DeepEqual(decoded, record) {
			t.Errorf("%s: decoded as\n%+v\nwant\n%+v\nerror: %v", file, decoded, record, err)
		}
	}
}

// Two groups with a field of the same name would compile, and encoding/json would drop both.
func TestFullRecordHasEveryField(t *testing.T) {
	var check func(group reflect.Value)
	check = func(group reflect.Value) {
		for i := range group.NumField() {
			switch field := group.Type().Field(i); {
			case field.Anonymous:
				check(group.Field(i))
			case group.Field(i).IsZero():
				t.Errorf("set %s in fullRecord, and add it to testdata/record-full.json", field.Name)
			}
		}
	}
	check(reflect.ValueOf(*fullRecord()))
}

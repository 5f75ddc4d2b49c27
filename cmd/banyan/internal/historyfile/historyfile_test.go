package historyfile

import (
	"testing"

	"banyan/model"
)

func FuzzHistoryFile(f *testing.F) {
	f.Add([]byte("timestamp,value\n2014-02-14 14:32:00,44.508\n1392388020,\n"))
	f.Add([]byte("Time;Value;Quality\r\n2020-01-02T03:04:05+01:00;1,5;bad/no-response\r\n"))
	f.Fuzz(func(t *testing.T, source []byte) {
		file, err := Parse(source, Options{Type: model.TypeFloat64})
		if err == nil && FirstBatch(file.Samples) == 0 {
			t.Fatalf("the import of %q would not get on", source)
		}
	})
}

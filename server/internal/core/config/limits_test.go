package config

import (
	"strings"
	"testing"

	"banyan/model"
)

func TestParseCeilings(t *testing.T) {
	f, err := ParseFile("node.yaml", []byte("name: a\ndata: d\nlimits: {memory: 512MiB, process_memory: 1GiB, contexts: 5000, devices: 20, connections: 100, query_samples: 200000}\n"))
	if err != nil || f.Ceilings != (Ceilings{512 << 20, 1 << 30, 5000, 20, 100, 200_000}) {
		t.Errorf("%+v, %v", f.Ceilings, err)
	}
	for text, says := range map[string]string{
		"{memory: much}": "3:18: \"much\" is not a size", "{memory: 1MiB}": "at least 64 MiB", "{devices: -1}": "devices", "{contexts: many}": "3:20", "{memory: 99999999999TiB}": "is not a size",
		"{process_memory: 1MiB}": "process_memory is 1 MiB", "{streams: 1}": "has no key", "{query_samples: 9}": "at least 100000",
	} {
		if _, err := ParseFile("node.yaml", []byte("name: a\ndata: d\nlimits: "+text+"\n")); model.KindOf(err) != model.KindInvalid || !strings.Contains(err.Error(), says) {
			t.Errorf("%s: %v", text, err)
		}
	}
}

// A query that a release answered under a memory limit must not be refused now.
func TestMemoryLimitRefusesNoQuery(t *testing.T) {
	f, err := ParseFile("node.yaml", []byte("name: a\ndata: d\nlimits: {memory: 256MiB}\n"))
	if err != nil || f.Ceilings.QuerySamples != DefaultQuerySamples {
		t.Errorf("%+v, %v", f.Ceilings, err)
	}
}

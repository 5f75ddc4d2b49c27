package main

import (
	"fmt"
	"strings"
	"testing"
)

func TestSummarize(t *testing.T) {
	t.Parallel()
	const passing = `{"Action":"output","Package":"a","Test":"TestQuick","Output":"chatter\n"}
{"Action":"pass","Package":"a","Test":"TestQuick","Elapsed":0.1}
{"Action":"pass","Package":"a","Test":"TestSlow","Elapsed":9}
{"Action":"output","Package":"a","Output":"ok  \ta\t9.1s\n"}
{"Action":"pass","Package":"a"}
`
	for name, test := range map[string]struct{ events, shown, failed string }{
		"pass": {"", "ok  \ta\t9.1s\n", ""},
		"failed test": {`{"Action":"output","Package":"b","Test":"TestBad","Output":"got 1\n"}
{"Action":"fail","Package":"b","Test":"TestBad"}`, "got 1\n", "b TestBad"},
		"timeout": {`{"Action":"output","Package":"b","Test":"TestHangs","Output":"panic: test timed out\n"}
{"Action":"fail","Package":"b"}`, "UNFINISHED TestHangs\npanic: test timed out\n", "b"},
		"timeout after a pass": {`{"Action":"output","Package":"b","Test":"TestOther","Output":"panic: test timed out\n"}
{"Action":"pass","Package":"b","Test":"TestOther"}
{"Action":"fail","Package":"b"}`, "panic: test timed out\n", "b"},
		"failed build": {`{"Action":"build-output","Output":"undefined: x\n"}
{"Action":"fail","Package":"b"}`, "undefined: x\n", "b"},
		"plain text": {"go: no such flag\n", "go: no such flag\n", ""},
		"warning":    {`{"Action":"output","Package":"b","Test":"TestSize","Output":"WARNING too long\n"}`, "WARNING too long\n", ""},
	} {
		var out strings.Builder
		r := newReport(&out)
		r.read(strings.NewReader(passing + test.events))
		times := string(r.times())
		if fmt.Sprint(r.failures) != "["+test.failed+"]" {
			t.Errorf("%s: failures %v, want %q", name, r.failures, test.failed)
		}
		if !strings.Contains(out.String(), test.shown) || strings.Contains(out.String(), "chatter") {
			t.Errorf("%s: the report is\n%s", name, &out)
		}
		if !strings.HasPrefix(times, "9.00\tpass\ta\tTestSlow\n0.10\tpass\ta\tTestQuick\n") {
			t.Errorf("%s: the times are\n%s", name, times)
		}
	}
}

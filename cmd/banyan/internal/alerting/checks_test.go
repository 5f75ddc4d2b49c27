package alerting

import (
	"strings"
	"testing"

	"banyan/cmd/banyan/internal/cli"

	"google.golang.org/protobuf/types/known/structpb"
)

func TestChecksNameTheVariableOfAnUnclearValue(t *testing.T) {
	page := cli.ResultTable{Names: []string{"path", "check", "variable", "value", "unit"}}
	for _, line := range []string{
		"/a,filesystem,used_percent,5,%", "/a,filesystem,inodes_percent,1,%", "/b,fan,sensor_ok,false,", "/c,raid,missing,0,", "/d,fan,state,normal,", "/e,cpu,cpu_percent,3,%",
	} {
		row := &structpb.ListValue{}
		for cell := range strings.SplitSeq(line, ",") {
			row.Values = append(row.Values, structpb.NewStringValue(cell))
		}
		page.Rows = append(page.Rows, structpb.NewListValue(row))
	}
	page.Types = []string{"string", "string", "string", "string", "string"}

	var shown cli.Table
	addChecks(&shown, &page)
	for i, want := range []string{"used_percent=5 %", "inodes_percent=1 %", "sensor_ok=false", "0", "normal", "3 %"} {
		if got := shown.Rows[i][3]; got != want {
			t.Errorf("got %q, expected %q", got, want)
		}
	}
}

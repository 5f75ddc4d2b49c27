package model

import (
	"strings"
	"testing"
)

// TestTablesAreTypedAsCSV parses tables as users and spreadsheets write them. Errors name their line.
func TestTablesAreTypedAsCSV(t *testing.T) {
	want := TableValue(&Table{
		Columns: []Column{{"address", TypeString}, {"owner", TypeString}, {"floor", TypeInt64}},
		Rows:    [][]Value{{String("10.0.0.7"), String("hall 3; gate, west"), Int64(2)}, {String("10.0.0.8"), Value{}, Value{}}},
	})
	for _, text := range []string{
		"address,owner,floor:int64\n10.0.0.7,\"hall 3; gate, west\",2\n10.0.0.8,,", "\uFEFFaddress;owner;floor:int64\r\n10.0.0.7;\"hall 3; gate, west\";2\r\n\r\n10.0.0.8;;\r\n", want.String(),
	} {
		if got, err := ParseText(TypeTable, text); err != nil || !got.Equal(want) {
			t.Errorf("%q: got %s, %v", text, got, err)
		}
	}
	for _, c := range [][2]string{
		{"", "the table has no rows"}, {"a,b\n", "the table has no rows"}, {"a,b\n1,2\n\n1,2,3", "line 4: the row has 3 cells, and there are 2 columns"}, {"a,b:int64\n1,2\n1,x", "line 3: column b"},
		{"a,b:int64\n1,x\n2,y", "; line 3: column b"}, {"a,b\n1,2\nTotal,", "line 3 looks like a footer"}, {"a,\n1,2\n3,", "column 2 has a value and no name"},
		{"a,b\n1,\"2", "line 2"}, {"Größe,b\n1,2", "line 1"}, {"a,a\n1,2", "line 1: table has two columns called a"}, {"a:colour\nred", "line 1"}, {"a:table\nx", "line 1"},
		{"a\n" + strings.Repeat("1\n", MaxTableRows+1), "line 65538: a table has at most 65536 rows"}, {"a\n" + strings.Repeat("x", MaxValueBytes), "too long"},
		{"a,b\n" + strings.Repeat(",", MaxValueBytes/2), "too long"}, {"a,b\n" + strings.Repeat("1,2\n", 65_536), "table takes 1179666 bytes"},
	} {
		if _, err := ParseText(TypeTable, c[0]); KindOf(err) != KindInvalid || !strings.Contains(err.Error(), c[1]) {
			t.Errorf("%.20q: %v", c[0], err)
		}
	}
}

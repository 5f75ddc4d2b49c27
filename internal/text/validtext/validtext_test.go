package validtext

import (
	"strings"
	"testing"

	"banyan/model"
)

func TestJSON(t *testing.T) {
	for text, valid := range map[string]bool{
		`"ü \ufffd \u0000"`: true, `"\ud83d\uDE00"`: true, `"\\ud83d"`: true, `\`: true, `\ud8`: true,
		"\"\xff\"": false, `\ud83d`: false, `"\ude00\ud83d"`: false, `"\\\udcff"`: false, `"\ud83d\ude00\ude00"`: false,
	} {
		if err := JSON(text); (err == nil) != valid {
			t.Errorf("%q: got %v", text, err)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, seed := range []string{"ü", "\xff", `\ud83d`, `\ud83d\ude00`} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		v, err := Parse(model.TypeTable, `{"columns": [{"name": "body", "type": "string"}], "rows": [["`+text+`"]]}`)
		meant := strings.Contains(text, "\uFFFD") || strings.Contains(strings.ToLower(text), `\ufffd`)
		if err == nil && !meant && strings.Contains(v.Table().Rows[0][0].Text(), "\uFFFD") {
			t.Errorf("%q was altered", text)
		}
	})
}

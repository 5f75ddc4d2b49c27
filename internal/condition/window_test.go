package condition

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"banyan/model"
)

// over evaluates a measure after each of the samples 4, 2, 0, 6, a minute apart.
func over(c *OnValue) (results string) {
	var recent Recent
	for i, n := range []int64{4, 2, 0, 6} {
		in := &Input{Value: model.Int64(n), Vars: map[string]model.Value{"twice": model.Int64(2 * n)}}
		recent.Record(c.Windows, model.Time(time.Duration(i+1)*time.Minute), in)
		if result, err := c.Number(in); errors.Is(err, ErrUndefined) {
			results += " -"
		} else {
			results += fmt.Sprint(" ", result)
		}
	}
	return results
}

func TestWindows(t *testing.T) {
	for text, want := range map[string]string{
		`avg_over(value, "2m")`: " - - 1 3", `max_over(vars.twice, 3)`: " - - 8 12", `ago(value, 1)`: " - 4 2 0", `ago(value, "90s")`: " - - 4 2",
		`count_over(value, 2, ">=", 2)`: " - 2 1 1", `divide(12, value)`: " 3 6 - 2", `floor(divide(value, 4))`: " 1 0 0 1",
		`time_left(value, 2, -4)`: " - 180 120 1e+12", `time_left(value, 3, 0)`: " - - 0 1e+12", `time_left(value, 1, 2)`: " 1e+12 0 1e+12 1e+12",
		`clock_offset(value, 1)`: " -56 -118 -180 -234", `changes_over(value, "2m")`: " 0 1 2 2", `changes_over(value, "1h", ">", 1)`: " 0 0 0 1",
		`changes_over(vars.absent, "1h")`: " 0 0 0 0",
	} {
		c, err := ParseCheckMeasure(text)
		if err != nil {
			t.Fatal(err)
		}
		if got := over(c); got != want {
			t.Errorf("%s gives%s, want%s", text, got, want)
		}
	}
}

func TestChangesTakeOneSampleEach(t *testing.T) {
	c, err := ParseCheckMeasure(`changes_over(value, "1h")`)
	if err != nil {
		t.Fatal(err)
	}
	var recent Recent
	var in *Input
	for minute := range int64(50) {
		if minute == 30 {
			recent.Restore(recent.Save())
		}
		in = &Input{Value: model.Int64(minute / 20)}
		recent.Record(c.Windows, model.Time(time.Duration(minute+1)*time.Minute), in)
	}
	if changes, err := c.Number(in); changes != 2 || recent.Len() != 3 {
		t.Errorf("%g changes in %d samples: %v", changes, recent.Len(), err)
	}
	if _, err := ParseCheckMeasure(`changes_over(value, 3)`); err == nil {
		t.Error("it takes a number of samples")
	}
}

func TestWindowsContinueAfterARestart(t *testing.T) {
	for text, want := range map[string]string{
		`ago(value, 1)`: " 5 9 9", `min_over(value, "4m")`: " 5 9 9", `min_over(value, 4)`: " 3 4 5",
		`min_over(value, "2m")`: " - - 9", // it has no sample from before the gap
	} {
		c, err := ParseCheckMeasure(text)
		if err != nil {
			t.Fatal(err)
		}
		var recent Recent
		got := ""
		for _, minute := range []int64{1, 2, 3, 4, 5, 8, 9, 10} {
			if minute == 8 {
				recent.Restore(recent.Save())
			}
			in := &Input{Value: model.Int64(minute)}
			if minute >= 8 {
				in.Value = model.Int64(9)
			}
			recent.Record(c.Windows, model.Time(time.Duration(minute)*time.Minute), in)
			if result, err := c.Number(in); minute >= 8 && err != nil {
				got += " -"
			} else if minute >= 8 {
				got += fmt.Sprint(" ", result)
			}
		}
		if got != want {
			t.Errorf("%s gives%s, want%s", text, got, want)
		}
	}
}

func FuzzRestore(f *testing.F) {
	c, _ := ParseCheckMeasure(`avg_over(value, "1m") + ago(value, 1)`)
	var seed Recent
	seed.Record(c.Windows, 1, &Input{Value: model.Int64(1)})
	f.Add(seed.Save())
	f.Fuzz(func(_ *testing.T, data []byte) {
		var recent Recent
		recent.Restore(data)
		in := &Input{Value: model.Int64(1)}
		recent.Record(c.Windows, model.Time(time.Hour), in)
		_, _ = c.Number(in)
	})
}

func FuzzCheck(f *testing.F) {
	f.Add(`count_over(value, "1m", "matches", "a") + min_over(vars.twice, 2)`)
	f.Add(`ago(value, "25h")`)
	f.Fuzz(func(_ *testing.T, text string) {
		_, _ = ParseCheck(text)
		if c, err := ParseCheckMeasure(text); err == nil {
			over(c)
		}
	})
}

package document

// cellBytes is the peak of the live heap in Render for each cell, as measured with tables of numbers.
var cellBytes = map[string]int64{"csv": 50, "json": 50, "html": 280, "xlsx": 80, "pdf": 350}

// RenderBytes returns about how much memory Render takes.
func (d *Document) RenderBytes(format string) int64 {
	var cells int64
	for _, t := range d.Tables {
		cells += int64(len(t.Rows)) * int64(len(t.Columns))
	}
	return cells * cellBytes[format]
}

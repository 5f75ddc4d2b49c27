package columnar

// Scratch is reusable memory into which one reader decodes one block after another. Without it, a
// scan spends more time on garbage collection than on its rows. The zero value is ready to use, and
// a nil Scratch allocates each time.
type Scratch struct {
	columns  [][]int64
	used     int
	contents [partsPerBlock][]byte
}

// column returns a column, which may still hold old values.
func (s *Scratch) column(rows int) []int64 {
	if s == nil {
		return make([]int64, rows)
	}
	if s.used == len(s.columns) {
		s.columns = append(s.columns, nil)
	}
	column := &s.columns[s.used]
	s.used++
	if len(*column) < rows {
		*column = make([]int64, rows)
	}
	return (*column)[:rows]
}

// content returns the buffer for a part.
func (s *Scratch) content(id int64) *[]byte {
	if s == nil {
		return new([]byte)
	}
	return &s.contents[id%partsPerBlock]
}

package columnar

// Scratch is memory that one reader decodes block after block into. Without it, a scan spends more
// on garbage collection than on its rows. The zero value is ready to use, and nil allocates anew.
type Scratch struct {
	columns  [][]int64
	used     int
	contents [partsPerBlock][]byte
}

// column returns a column with any values in it.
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

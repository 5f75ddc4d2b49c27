package sqlite

import (
	"context"
	"strings"
)

// HasColumn reports whether a table has a column.
func (s *Session) HasColumn(table, name string) (has bool, err error) {
	const query = "SELECT count(*) FROM pragma_table_info(?1) WHERE name = ?2"
	err = s.Conn.QueryRowContext(context.Background(), query, table, name).Scan(&has)
	return has, err
}

// AddColumns adds the columns with these definitions that a table lacks. Unlike a new layout, that
// leaves the file usable by earlier releases, so each needs a default that means "unknown".
func (s *Session) AddColumns(table string, definitions ...string) error {
	for _, definition := range definitions {
		name, _, _ := strings.Cut(definition, " ")
		has, err := s.HasColumn(table, name)
		if err == nil && !has {
			_, err = s.Conn.ExecContext(context.Background(), "ALTER TABLE "+table+" ADD COLUMN "+definition)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

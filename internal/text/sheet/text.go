package sheet

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"banyan/internal/text/charset"
	"banyan/model"
)

// Options supplies what the file does not say. The zero value is usable.
type Options struct {
	Encoding     string   // of a text file without a byte order mark; empty for UTF-8
	Sheet        string   // of a workbook; empty for the one that holds a table
	Columns      []string // the expected columns, used to choose the sheet
	Milliseconds bool     // keep milliseconds in a workbook's times, instead of rounding to seconds
	Units        bool     // write the unit of a cell's format behind its number, like "45 %" or "1.5 Wh"

	// Fits is an optional filter: a sheet is only chosen if Fits accepts its table.
	Fits func(*model.Sheet) bool
}

// These match the errors that an option settles. Each importer adds its own name for that option.
var (
	ErrEncoding = errors.New("the encoding must be named")
	ErrSheet    = errors.New("the sheet must be named")
)

// optionError is an error that also matches ErrEncoding or ErrSheet.
type optionError struct {
	error
	option error
}

func (e optionError) Unwrap() []error { return []error{e.error, e.option} }

// IsWorkbook reports whether a file is a ZIP archive, as .xlsx files are.
func IsWorkbook(source []byte) bool { return bytes.HasPrefix(source, []byte("PK\x03\x04")) }

// Read returns a file as CSV text. An error about one line is a *model.SheetError. If that is an ErrEncoding,
// the text is returned too, for a preview.
func Read(source []byte, o Options) (string, error) {
	switch {
	case IsWorkbook(source) && bytes.Contains(source[:min(len(source), 100)], []byte("vnd.oasis.opendocument")):
		return "", errors.New("it is an .ods file: save it as .xlsx, or as CSV")
	case IsWorkbook(source):
		return readWorkbook(source, o)
	case bytes.HasPrefix(source, []byte("\xd0\xcf\x11\xe0")):
		return "", errors.New("it is an .xls or password-protected workbook: save it as .xlsx without a password, or as CSV")
	case o.Sheet != "":
		return "", errors.New("a sheet is named, and the file is not a workbook")
	}

	text, err := Text(source, o.Encoding)
	if first, _, _ := strings.Cut(text, "\n"); strings.Contains(strings.TrimRight(first, "\x00"), "\x00") {
		return text, encodingError(1, "this line has zero bytes, as UTF-16 does: save the file as UTF-8, or name its encoding, like utf-16le")
	}
	return text, err
}

// Text decodes a text file. If it has bytes that are not valid, the error is an ErrEncoding that names their
// first line, and the text has U+FFFD in their place.
func Text(source []byte, encoding string) (string, error) {
	from, err := charset.Named(encoding)
	if err != nil {
		return "", err
	}
	text, ok := charset.Decode(string(source), from)
	if ok {
		return text, nil
	}

	line := 1 + strings.Count(text[:max(strings.IndexRune(text, utf8.RuneError), 0)], "\n")
	return text, encodingError(line, "this line is not "+strings.ToUpper(from.Name())+": save the file as UTF-8, or name its encoding, like windows-1252")
}

func encodingError(line int, detail string) error {
	return optionError{&model.SheetError{Line: line, Column: 1, Detail: detail}, ErrEncoding}
}

// WithFlag adds to an error the flag of the command line that settles it, if there is one.
func WithFlag(err error) error {
	switch {
	case errors.Is(err, ErrEncoding):
		return fmt.Errorf("%w (--encoding)", err)
	case errors.Is(err, ErrSheet):
		return fmt.Errorf("%w (--sheet)", err)
	}
	return err
}

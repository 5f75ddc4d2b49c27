// Package sheet turns the files that spreadsheets save into CSV text in UTF-8: it decodes
// text files, and reads .xlsx workbooks. It does not interpret the text: model.ParseSheet does.
package sheet

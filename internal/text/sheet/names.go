package sheet

import (
	"bytes"

	"github.com/xuri/excelize/v2"
)

// Names lists the sheets of a workbook that Read has opened, and none for any other file.
func Names(source []byte) []string {
	if !IsWorkbook(source) {
		return nil
	}
	file, err := excelize.OpenReader(bytes.NewReader(source), excelize.Options{UnzipSizeLimit: maxUnpacked, UnzipXMLSizeLimit: maxUnpacked})
	if err != nil {
		return nil
	}
	defer file.Close()
	return file.GetSheetList()
}

package history

import "banyan/model"

// BeginScrape tells the archive that a device has begun a scrape; see [archive.Archive.BeginScrape].
func (h *History) BeginScrape(device model.Path) (at model.Time, end func(grew bool)) {
	return h.archive.BeginScrape(device)
}

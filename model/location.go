package model

import (
	"math"
	"strconv"
	"strings"
)

// Location is a geographic position in degrees (WGS 84). The zero value is no position.
type Location struct {
	Latitude, Longitude float64
	Known               bool
}

// Check refuses coordinates that are not on the globe.
func (l Location) Check() error {
	switch {
	case math.IsNaN(l.Latitude) || math.Abs(l.Latitude) > 90:
		return invalidf("latitude %v is not between -90 and 90", l.Latitude)
	case math.IsNaN(l.Longitude) || math.Abs(l.Longitude) > 180:
		return invalidf("longitude %v is not between -180 and 180", l.Longitude)
	}
	return nil
}

// String is "LATITUDE,LONGITUDE", or empty for no position.
func (l Location) String() string {
	if !l.Known {
		return ""
	}
	return strconv.FormatFloat(l.Latitude, 'f', -1, 64) + "," + strconv.FormatFloat(l.Longitude, 'f', -1, 64)
}

// ParseLocation reads "52.52, 13.405": decimal degrees, as maps copy them to the clipboard.
func ParseLocation(text string) (Location, error) {
	first, second, _ := strings.Cut(text, ",")
	latitude, errLatitude := strconv.ParseFloat(strings.TrimSpace(first), 64)
	longitude, errLongitude := strconv.ParseFloat(strings.TrimSpace(second), 64)
	if errLatitude != nil || errLongitude != nil {
		return Location{}, invalidf("%.64q is not a position: write latitude and longitude in decimal degrees, like 52.52,13.405", text)
	}
	l := Location{Latitude: latitude, Longitude: longitude, Known: true}
	return l, l.Check()
}

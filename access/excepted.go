package access

import (
	"slices"
	"strings"

	"banyan/model"
)

// This file hides the windows, overrides and findings that name a device, or a part of one, which an
// export leaves out by its kind. Rules do that for what is hidden by its path.

// DeviceIndex is a Subjects that knows the devices of its tree. It is called during walks, so it must
// not call the tree.
type DeviceIndex interface {
	// DeviceAt returns the device that a path is or lies below. Its kind is empty if there is none.
	DeviceAt(path model.Path) (device model.Path, kind string)
}

// namesDevices reports whether the contexts of a kind, or its findings, name the devices that they are about.
func namesDevices(kind string) bool {
	return kind == KindMaintenance || kind == KindOverride || kind == KindRule
}

// exceptsDevices reports whether the part leaves out a kind of device, or of a device's part.
func (p *part) exceptsDevices(subjects Subjects) bool {
	for kind := range p.except {
		if model.IsPart(kind) || subjects.Declared(kind).Traits.Status == model.ByDeviceState {
			return true
		}
	}
	return false
}

// namesExcepted reports whether a subject names something that the part leaves out by its kind.
func (p *part) namesExcepted(s *Subject, subjects Subjects) bool {
	index, knowsDevices := subjects.(DeviceIndex)
	if s == nil || !namesDevices(s.Kind) {
		return false
	}
	if !knowsDevices || !p.exceptsDevices(subjects) {
		return false
	}

	isExcepted := func(path model.Path) bool {
		device, kind := index.DeviceAt(path)
		if kind == "" {
			return path.Base() == anyChild
		}
		for excepted := range p.except { // the kinds of parts are not indexed, so any part may have that kind
			if excepted == kind || path != device && strings.HasPrefix(excepted, kind+".") {
				return true
			}
		}
		return false
	}
	coversExcepted := func(pattern model.Pattern) bool { return isExcepted(pattern.Prefix()) }
	return s.every || slices.ContainsFunc(s.Named, isExcepted) || slices.ContainsFunc(s.Patterns, coversExcepted)
}

// Package profiles reads device profiles: YAML files that list a device type's points and their
// protocol addresses, so that supporting a new type takes a file instead of code.
//
// It owns the file format, the keys common to all protocols (types, units, scales, enumerations,
// limits), the shipped profiles (folder shipped) and those that an administrator puts in the node's
// directory. It does not own how a protocol addresses a point: each driver supplies a Check, which
// reads its own keys from a Source.
package profiles

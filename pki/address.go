package pki

import (
	"net"
	"net/url"
	"path"
	"strconv"
	"strings"
	"unicode"

	"banyan/model"
)

// pathCharacters are the URL path characters that are safe in a request and in a list of addresses.
const pathCharacters = hostCharacters + "./~%"

// CutPath splits the address of a node into HOST:PORT and the path below which a reverse proxy serves
// that node. The path is empty, or begins with a slash.
func CutPath(address string) (hostPort, below string) {
	if slash := strings.IndexByte(address, '/'); slash >= 0 {
		return address[:slash], address[slash:]
	}
	return address, ""
}

// CheckAddress validates the address of a node: HOST:PORT, and perhaps a path.
func CheckAddress(address string) error {
	hostPort, below := CutPath(address)
	host, port, _ := net.SplitHostPort(hostPort) // both are empty if it fails
	number, err := strconv.ParseUint(port, 10, 16)

	validPort := err == nil && number != 0
	validPath := strings.Trim(below, pathCharacters) == "" && !strings.HasSuffix(below, "/")
	switch {
	case !validPort, CheckHost(host) != nil, len(address) > maxAddressBytes:
		return model.Errorf(model.KindInvalid, "%s is not an address: use the form host:port", quoted(address))
	case !validPath:
		return model.Errorf(model.KindInvalid, "%s is not an address: its path may have only letters, digits and -._~%%/, and does not end with a slash", quoted(address))
	case below != "" && !isPlainPath(below):
		return model.Errorf(model.KindInvalid, "%s is not an address: its path has an empty or relative segment, or escapes a separator or a control character", quoted(address))
	}
	return nil
}

// isPlainPath reports whether an escaped path stays a prefix of the request path, however many times
// proxies decode it.
func isPlainPath(escaped string) bool {
	plain, err := url.PathUnescape(escaped)
	if err != nil || path.Clean(plain) != plain {
		return false
	}
	return !strings.ContainsAny(plain, `?#;%\`) && !strings.ContainsFunc(plain, unicode.IsControl)
}

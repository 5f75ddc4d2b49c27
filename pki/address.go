package pki

import (
	"net"
	"strconv"
	"strings"

	"banyan/model"
)

// pathCharacters are those of a URL's path that need no care in a request, or in a list of addresses.
const pathCharacters = hostCharacters + "./~%"

// CutPath splits the address of a node into HOST:PORT and the path below which a reverse proxy serves
// that node. The path is empty, or begins with a slash.
func CutPath(address string) (hostPort, path string) {
	if slash := strings.IndexByte(address, '/'); slash >= 0 {
		return address[:slash], address[slash:]
	}
	return address, ""
}

// CheckAddress validates the address of a node: HOST:PORT, and perhaps a path.
func CheckAddress(address string) error {
	hostPort, path := CutPath(address)
	host, port, _ := net.SplitHostPort(hostPort) // both are empty if it fails
	number, err := strconv.ParseUint(port, 10, 16)

	validPort := err == nil && number != 0
	validPath := strings.Trim(path, pathCharacters) == "" && !strings.HasSuffix(path, "/")
	switch {
	case !validPort, CheckHost(host) != nil, len(address) > maxAddressBytes:
		return model.Errorf(model.KindInvalid, "%s is not an address: use the form host:port", quoted(address))
	case !validPath:
		return model.Errorf(model.KindInvalid, "%s is not an address: its path may have only letters, digits and -._~%%/, and does not end with a slash", quoted(address))
	}
	return nil
}

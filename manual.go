// Package banyan embeds the manual in the program, for package help to serve. It is at the root
// because go:embed reaches only downwards, and the drivers' pages lie beside their code. It has no
// API. Only the program imports it, so that editing a page rebuilds no test of the server.
package banyan

import (
	"embed"

	"banyan/internal/help"
)

// The pages for developers are left out. The console's colours, logo and font style the pages; the
// linker stores the font once for both packages.
//
//go:embed docs/README.md docs/upgrading.md docs/guides docs/reference docs/networks docs/images
//go:embed devices/*/README.md devices/exec/nagios/README.md devices/snmp/PROFILES.md
//go:embed console/src/styles/tokens.css console/src/frame/logo.svg
//go:embed console/dist/console/assets/inter-latin-wght-*.woff2.gz
var manual embed.FS

func init() { help.Register(manual) } //nolint:gochecknoinits // exporting the files would make them public API

package main

import (
	"runtime"

	"github.com/spf13/cobra"

	"banyan/cmd/banyan/internal/cli"
)

// version is set by the linker to what tools/version prints.
// A build that did not go through the Makefile says "devel".
var version = "devel"

// versionInfo is what "banyan version --json" prints.
type versionInfo struct {
	Version  string `json:"version"`
	Go       string `json:"go"`
	Platform string `json:"platform"` // operating system/architecture
}

func newVersion(c *cli.Invocation) *cobra.Command {
	return &cobra.Command{
		Use:     "version",
		Short:   "Print the version",
		Example: "  banyan version --json",
		Args:    cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			info := versionInfo{Version: version, Go: runtime.Version(), Platform: runtime.GOOS + "/" + runtime.GOARCH}
			if c.JSON {
				return c.PrintJSON(info)
			}
			return c.Printf("banyan %s (%s, %s)\n", info.Version, info.Go, info.Platform)
		},
	}
}

// Command openapi prints the OpenAPI document of package rest, for client generators and for use
// without a running node. A node does not need it: it generates the same document from the same
// code.
package main

import (
	"fmt"
	"os"

	"banyan/internal/rest"
)

func main() {
	document, err := rest.New(rest.Config{}).YAML()
	if err == nil {
		_, err = os.Stdout.Write(document)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

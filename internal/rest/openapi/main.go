// Command openapi prints the OpenAPI document of package rest, for client generators and for use
// without a running node. A node does not need it: it generates the same document from the same
// code. With -clients, it leaves out the routes that the supplied clients do not have.
package main

import (
	"flag"
	"fmt"
	"os"

	"banyan/internal/rest"
)

func main() {
	forClients := flag.Bool("clients", false, "print only the operations that the clients are generated from")
	flag.Parse()
	render := rest.New(rest.Config{}).YAML
	if *forClients {
		render = rest.ClientDocument
	}

	document, err := render()
	if err == nil {
		_, err = os.Stdout.Write(document)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

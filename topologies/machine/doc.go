// Package machine tests the packaged service on a Debian system that boots under qemu, with systemd
// and real cgroups. The guest has no route out, and reaches only a headquarters on loopback. It has
// tests only, and owns no part of the product.
package machine

package main

import "testing"

func TestChargeLeavesOutTheProgramsFile(t *testing.T) {
	const status = "Name:\tbanyan\nVmRSS:\t 9000 kB\nRssAnon:\t 1000 kB\nRssFile:\t 7980 kB\nRssShmem:\t 20 kB\nVmPTE:\t 4 kB\nThreads:\t2\n"
	if charge, alive := chargeOf(status); !alive || charge != residentCode+1<<20+2*kernelStack {
		t.Errorf("%d bytes, alive: %t", charge, alive)
	}
	if _, alive := chargeOf("Name:\tbanyan\nState:\tZ (zombie)\nThreads:\t1\n"); alive {
		t.Error("a zombie is alive")
	}
}

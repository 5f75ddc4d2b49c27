package diskspace

import (
	"io"
	"os"
)

// consumeStep is how much is freed at a time.
const consumeStep = 1 << 20

// Consume opens a temporary file to be read once, and punches holes in the parts that have been
// read. A file that is converted from it then needs no extra space, if the file system supports holes.
func Consume(name string) (io.ReadCloser, error) {
	file, err := os.OpenFile(name, os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	return &consumer{file: file}, nil
}

type consumer struct {
	file        *os.File
	read, freed int64
}

func (c *consumer) Read(b []byte) (int, error) {
	n, err := c.file.Read(b)
	c.read += int64(n)
	if c.read-c.freed >= consumeStep {
		punchHole(c.file, c.freed, consumeStep)
		c.freed += consumeStep
	}
	return n, err
}

func (c *consumer) Close() error { return c.file.Close() }

-- What a compacted segment has in the place of the table events. Its other tables are copies of
-- those of the segment that it was made from.

-- Blocks of events, by column. Package columnar defines the IDs and the content.
CREATE TABLE parts (
    id   INTEGER PRIMARY KEY,
    data BLOB NOT NULL                 -- begins with a CRC-32C of the ID and the rest
) STRICT;

-- As in a segment of rows, but for more events at a time.
CREATE TABLE sums (
    last  INTEGER PRIMARY KEY,
    first INTEGER NOT NULL,
    sums  BLOB NOT NULL
) STRICT;

-- How many events are alike, of some thousand at a time that stand behind each other: counting adds these up. What is not summed up is counted by itself.
CREATE TABLE sums (
    last  INTEGER PRIMARY KEY,         -- the greatest key
    first INTEGER NOT NULL,            -- the least one
    sums  BLOB NOT NULL                -- with a checksum of its own
) STRICT;

-- A segment of an event log: events in the order in which they came to this node.

-- What comes again and again, by number: IDs of contexts, sources, names of events and of fields.
CREATE TABLE words (
    id   INTEGER PRIMARY KEY,
    text BLOB NOT NULL,
    checksum INTEGER NOT NULL          -- CRC-32C of id and text
) STRICT;

CREATE TABLE events (
    key      INTEGER PRIMARY KEY,      -- when it came: microseconds since 1970 * 2048, and a counter; it never goes back
    number   INTEGER NOT NULL,         -- at its origin, within its log; see runs
    time     INTEGER NOT NULL,         -- when it happened, as its producer says: nanoseconds since 1970, 0 where it does not
    late     INTEGER NOT NULL,         -- how long before it came here its origin had committed it, microseconds
    severity INTEGER NOT NULL,         -- 1 debug, 2 info, 3 notice, 4 warning, 5 error, 6 critical
    context  INTEGER NOT NULL,         -- a word: node, epoch and number
    source   INTEGER NOT NULL,         -- a word
    name     INTEGER NOT NULL,         -- a word
    message  TEXT NOT NULL,
    details  BLOB,                     -- fields, count, and the bytes that it came as
    checksum INTEGER NOT NULL          -- CRC-32C of all columns before it
) STRICT;

-- Severe events are few, and looked for first.
CREATE INDEX events_severe ON events (severity, key) WHERE severity >= 4;

-- Whose numbers they are: the events from first_key to last_key have the numbers first to last of one origin and epoch, or some of them.
CREATE TABLE runs (
    first_key INTEGER PRIMARY KEY,
    last_key  INTEGER NOT NULL,
    origin    BLOB NOT NULL,           -- the node's ID
    ordinal   INTEGER NOT NULL,        -- of the epoch
    random    INTEGER NOT NULL,
    first     INTEGER NOT NULL,
    last      INTEGER NOT NULL
) STRICT;

-- Where each epoch of this node begins in its own numbers: of all segments, since the beginning.
CREATE TABLE epochs (
    ordinal INTEGER PRIMARY KEY,
    random  INTEGER NOT NULL,
    first   INTEGER NOT NULL
) STRICT;

-- Which numbers of other nodes are known here, so that none is taken twice and what is missing can be asked for: of all segments, since the beginning.
CREATE TABLE covered (
    origin  BLOB NOT NULL,
    ordinal INTEGER NOT NULL,
    random  INTEGER NOT NULL,
    what    INTEGER NOT NULL,          -- 1 to 6: its events of this severity and above came; 0: lost on their way; 7: dropped here;
                                       -- greater: of its events came what conditions chose, which this number stands for
    first   INTEGER NOT NULL,
    last    INTEGER NOT NULL,
    PRIMARY KEY (origin, ordinal, random, what, first)
) STRICT, WITHOUT ROWID;

-- How many events of each severity a node had numbered up to one of them: of some numbers, by which those of what is lost are known. Of other nodes as they say.
CREATE TABLE counted (
    origin   BLOB NOT NULL,
    ordinal  INTEGER NOT NULL,         -- of the epoch; 0 for this node's own, whose numbers go on over epochs
    random   INTEGER NOT NULL,
    number   INTEGER NOT NULL,
    key      INTEGER NOT NULL,         -- the greatest one when that was known
    debug    INTEGER NOT NULL,
    info     INTEGER NOT NULL,
    notice   INTEGER NOT NULL,
    warning  INTEGER NOT NULL,
    error    INTEGER NOT NULL,
    critical INTEGER NOT NULL,
    PRIMARY KEY (origin, ordinal, random, number)
) STRICT, WITHOUT ROWID;

-- How far devices had read what they record, in words of their own.
CREATE TABLE marks (
    context BLOB PRIMARY KEY,
    mark    BLOB NOT NULL
) STRICT, WITHOUT ROWID;

-- The greatest key and own number so far, and how many events of each severity this node has kept since its beginning: in row 1 now, in row 0 where this
-- segment begins. A segment without row 0 was not begun, and does not count.
CREATE TABLE counters (
    at       INTEGER PRIMARY KEY,
    key      INTEGER NOT NULL,
    number   INTEGER NOT NULL,
    debug    INTEGER NOT NULL,
    info     INTEGER NOT NULL,
    notice   INTEGER NOT NULL,
    warning  INTEGER NOT NULL,
    error    INTEGER NOT NULL,
    critical INTEGER NOT NULL
) STRICT;

CREATE TABLE meta (
    key   TEXT PRIMARY KEY,
    value BLOB NOT NULL
) STRICT, WITHOUT ROWID;

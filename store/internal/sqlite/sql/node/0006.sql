-- The geographic position of a context in degrees (WGS 84); both are NULL where it has none.
ALTER TABLE contexts ADD COLUMN latitude REAL;
ALTER TABLE contexts ADD COLUMN longitude REAL;

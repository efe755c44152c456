-- Meeting rooms that guests book by the hour.
CREATE TABLE rooms (id int PRIMARY KEY, name text NOT NULL);

CREATE TABLE bookings (
  id uuid PRIMARY KEY DEFAULT gen_random_uuid(),
  room int NOT NULL REFERENCES rooms,
  hour int NOT NULL,
  guest int NOT NULL
);
CREATE INDEX ON bookings (room, hour);

INSERT INTO rooms VALUES (1, 'Attic'), (2, 'Library'), (3, 'Garden');

-- Books a room if it is free, and otherwise cancels the guest's own booking of it.
-- It checks and then acts. At READ COMMITTED, two guests can both find the room free.
\set room random(1, 3)
\set hour random(9, 16)
BEGIN;
SELECT count(*) AS taken FROM bookings WHERE room = :room AND hour = :hour \gset
\if :taken = 0
  INSERT INTO bookings (room, hour, guest) VALUES (:room, :hour, :client_id);
\else
  DELETE FROM bookings WHERE room = :room AND hour = :hour AND guest = :client_id;
\endif
COMMIT;

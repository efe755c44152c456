-- No room is booked twice for the same hour
SELECT room, hour, count(*) AS bookings FROM bookings GROUP BY room, hour HAVING count(*) > 1;

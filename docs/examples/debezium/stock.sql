CREATE TABLE stock (id int PRIMARY KEY, product text, available int);
-- With this, the event of an update or a deletion has the whole old row.
ALTER TABLE stock REPLICA IDENTITY FULL;
INSERT INTO stock VALUES (1, 'shirt', 10), (2, 'socks', 25);

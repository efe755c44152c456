-- The 22 business questions of TPC-H, a benchmark of the Transaction Processing Performance
-- Council, in this project's own formulation. They keep the benchmark's joins and subqueries. Every
-- order is total, so that the outputs of two servers can be compared as text.

-- 1. Totals of the shipped items.
SELECT l_returnflag, l_linestatus, sum(l_quantity), sum(l_extendedprice),
  sum(l_extendedprice * (1 - l_discount)), sum(l_extendedprice * (1 - l_discount) * (1 + l_tax)),
  avg(l_quantity), avg(l_extendedprice), avg(l_discount), count(*)
FROM lineitem WHERE l_shipdate <= date '1998-12-01' - interval '90' day GROUP BY 1, 2 ORDER BY 1, 2;

-- 2. The cheapest European supplier of some parts.
SELECT s_acctbal, s_name, n_name, p_partkey, p_mfgr, s_address, s_phone, s_comment
FROM part JOIN partsupp ON ps_partkey = p_partkey JOIN supplier ON s_suppkey = ps_suppkey
  JOIN nation ON n_nationkey = s_nationkey JOIN region ON r_regionkey = n_regionkey
WHERE r_name = 'EUROPE' AND p_size = 15 AND p_type LIKE '%BRASS' AND ps_supplycost = (
  SELECT min(ps_supplycost) FROM partsupp JOIN supplier ON s_suppkey = ps_suppkey
    JOIN nation ON n_nationkey = s_nationkey JOIN region ON r_regionkey = n_regionkey
  WHERE r_name = 'EUROPE' AND ps_partkey = p_partkey)
ORDER BY 1 DESC, 3, 2, 4 LIMIT 100;

-- 3. The most valuable orders that were not shipped yet.
SELECT l_orderkey, sum(l_extendedprice * (1 - l_discount)), o_orderdate, o_shippriority
FROM customer JOIN orders ON o_custkey = c_custkey JOIN lineitem ON l_orderkey = o_orderkey
WHERE c_mktsegment = 'BUILDING' AND o_orderdate < '1995-03-15' AND l_shipdate > '1995-03-15'
GROUP BY 1, 3, 4 ORDER BY 2 DESC, 3, 1 LIMIT 10;

-- 4. Orders with a late item, by priority.
SELECT o_orderpriority, count(*) FROM orders
WHERE o_orderdate >= '1993-07-01' AND o_orderdate < date '1993-07-01' + interval '3' month
  AND EXISTS (SELECT 1 FROM lineitem WHERE l_orderkey = o_orderkey AND l_receiptdate > l_commitdate)
GROUP BY 1 ORDER BY 1;

-- 5. Domestic revenue in Asia.
SELECT n_name, sum(l_extendedprice * (1 - l_discount))
FROM customer JOIN orders ON o_custkey = c_custkey JOIN lineitem ON l_orderkey = o_orderkey
  JOIN supplier ON s_suppkey = l_suppkey AND s_nationkey = c_nationkey
  JOIN nation ON n_nationkey = s_nationkey JOIN region ON r_regionkey = n_regionkey
WHERE r_name = 'ASIA'
  AND o_orderdate >= '1994-01-01' AND o_orderdate < date '1994-01-01' + interval '1' year
GROUP BY 1 ORDER BY 2 DESC, 1;

-- 6. The cost of some discounts.
SELECT sum(l_extendedprice * l_discount) FROM lineitem
WHERE l_shipdate >= '1994-01-01' AND l_shipdate < date '1994-01-01' + interval '1' year
  AND l_discount BETWEEN 0.05 AND 0.07 AND l_quantity < 24;

-- 7. Trade between two nations.
SELECT seller.n_name, buyer.n_name, extract(year FROM l_shipdate),
  sum(l_extendedprice * (1 - l_discount))
FROM supplier JOIN lineitem ON l_suppkey = s_suppkey JOIN orders ON o_orderkey = l_orderkey
  JOIN customer ON c_custkey = o_custkey JOIN nation seller ON seller.n_nationkey = s_nationkey
  JOIN nation buyer ON buyer.n_nationkey = c_nationkey
WHERE l_shipdate BETWEEN '1995-01-01' AND '1996-12-31'
  AND (seller.n_name = 'FRANCE' AND buyer.n_name = 'GERMANY'
    OR seller.n_name = 'GERMANY' AND buyer.n_name = 'FRANCE')
GROUP BY 1, 2, 3 ORDER BY 1, 2, 3;

-- 8. One nation's share of a market.
SELECT sold, sum(CASE origin WHEN 'BRAZIL' THEN amount ELSE 0 END) / sum(amount) FROM (
  SELECT extract(year FROM o_orderdate), seller.n_name, l_extendedprice * (1 - l_discount)
  FROM part JOIN lineitem ON l_partkey = p_partkey JOIN supplier ON s_suppkey = l_suppkey
    JOIN orders ON o_orderkey = l_orderkey JOIN customer ON c_custkey = o_custkey
    JOIN nation buyer ON buyer.n_nationkey = c_nationkey
    JOIN nation seller ON seller.n_nationkey = s_nationkey
    JOIN region ON r_regionkey = buyer.n_regionkey
  WHERE r_name = 'AMERICA' AND p_type = 'ECONOMY ANODIZED STEEL'
    AND o_orderdate BETWEEN '1995-01-01' AND '1996-12-31') sales (sold, origin, amount)
GROUP BY 1 ORDER BY 1;

-- 9. The profit on green parts.
SELECT n_name, extract(year FROM o_orderdate),
  sum(l_extendedprice * (1 - l_discount) - ps_supplycost * l_quantity)
FROM part JOIN lineitem ON l_partkey = p_partkey JOIN supplier ON s_suppkey = l_suppkey
  JOIN partsupp ON ps_partkey = l_partkey AND ps_suppkey = l_suppkey
  JOIN orders ON o_orderkey = l_orderkey JOIN nation ON n_nationkey = s_nationkey
WHERE p_name LIKE '%green%' GROUP BY 1, 2 ORDER BY 1, 2 DESC;

-- 10. The customers who returned the most.
SELECT c_custkey, c_name, sum(l_extendedprice * (1 - l_discount)), c_acctbal, n_name, c_address,
  c_phone, c_comment
FROM customer JOIN orders ON o_custkey = c_custkey JOIN lineitem ON l_orderkey = o_orderkey
  JOIN nation ON n_nationkey = c_nationkey
WHERE l_returnflag = 'R'
  AND o_orderdate >= '1993-10-01' AND o_orderdate < date '1993-10-01' + interval '3' month
GROUP BY 1, 2, 4, 5, 6, 7, 8 ORDER BY 3 DESC, 1 LIMIT 20;

-- 11. The most valuable stock in one nation.
SELECT ps_partkey, sum(ps_supplycost * ps_availqty)
FROM partsupp JOIN supplier ON s_suppkey = ps_suppkey JOIN nation ON n_nationkey = s_nationkey
WHERE n_name = 'GERMANY' GROUP BY 1
HAVING sum(ps_supplycost * ps_availqty) > (
  SELECT sum(ps_supplycost * ps_availqty) / (SELECT count(*) FROM supplier)
  FROM partsupp JOIN supplier ON s_suppkey = ps_suppkey JOIN nation ON n_nationkey = s_nationkey
  WHERE n_name = 'GERMANY')
ORDER BY 2 DESC, 1;

-- 12. Late items, by their means of transport.
SELECT l_shipmode, sum(CASE WHEN o_orderpriority IN ('1-URGENT', '2-HIGH') THEN 1 ELSE 0 END),
  sum(CASE WHEN o_orderpriority NOT IN ('1-URGENT', '2-HIGH') THEN 1 ELSE 0 END)
FROM orders JOIN lineitem ON l_orderkey = o_orderkey
WHERE l_shipmode IN ('MAIL', 'SHIP') AND l_shipdate < l_commitdate AND l_commitdate < l_receiptdate
  AND l_receiptdate >= '1994-01-01' AND l_receiptdate < date '1994-01-01' + interval '1' year
GROUP BY 1 ORDER BY 1;

-- 13. Customers by their number of orders.
SELECT placed, count(*) FROM (
  SELECT count(o_orderkey) AS placed
  FROM customer
    LEFT JOIN orders ON o_custkey = c_custkey AND o_comment NOT LIKE '%special%requests%'
  GROUP BY c_custkey) counts
GROUP BY 1 ORDER BY 2 DESC, 1 DESC;

-- 14. The share of promoted parts in one month.
SELECT 100.00 * sum(CASE WHEN p_type LIKE 'PROMO%' THEN l_extendedprice * (1 - l_discount) END)
  / sum(l_extendedprice * (1 - l_discount))
FROM lineitem JOIN part ON p_partkey = l_partkey
WHERE l_shipdate >= '1995-09-01' AND l_shipdate < date '1995-09-01' + interval '1' month;

-- 15. The best supplier of a quarter.
WITH earnings AS (
  SELECT l_suppkey, sum(l_extendedprice * (1 - l_discount)) AS amount FROM lineitem
  WHERE l_shipdate >= '1996-01-01' AND l_shipdate < date '1996-01-01' + interval '3' month
  GROUP BY 1)
SELECT s_suppkey, s_name, s_address, s_phone, amount
FROM supplier JOIN earnings ON l_suppkey = s_suppkey
WHERE amount = (SELECT max(amount) FROM earnings) ORDER BY 1;

-- 16. The number of suppliers without complaints, by kind of part.
SELECT p_brand, p_type, p_size, count(DISTINCT ps_suppkey)
FROM partsupp JOIN part ON p_partkey = ps_partkey
WHERE p_brand <> 'Brand#45' AND p_type NOT LIKE 'MEDIUM POLISHED%'
  AND p_size IN (3, 9, 14, 19, 23, 36, 45, 49) AND ps_suppkey NOT IN (
    SELECT s_suppkey FROM supplier WHERE s_comment LIKE '%Customer%Complaints%')
GROUP BY 1, 2, 3 ORDER BY 4 DESC, 1, 2, 3;

-- 17. The yearly revenue from small quantities.
SELECT sum(l_extendedprice) / 7.0 FROM lineitem JOIN part ON p_partkey = l_partkey
WHERE p_brand = 'Brand#23' AND p_container = 'MED BOX'
  AND l_quantity < (SELECT avg(l_quantity) * 0.2 FROM lineitem WHERE l_partkey = p_partkey);

-- 18. The largest orders.
SELECT c_name, c_custkey, o_orderkey, o_orderdate, o_totalprice, sum(l_quantity)
FROM customer JOIN orders ON o_custkey = c_custkey JOIN lineitem ON l_orderkey = o_orderkey
WHERE o_orderkey IN (SELECT l_orderkey FROM lineitem GROUP BY 1 HAVING sum(l_quantity) > 300)
GROUP BY 1, 2, 3, 4, 5 ORDER BY 5 DESC, 4, 3 LIMIT 100;

-- 19. The revenue from three kinds of air freight. Each branch repeats the join condition.
SELECT sum(l_extendedprice * (1 - l_discount)) FROM lineitem, part
WHERE l_shipmode IN ('AIR', 'REG AIR') AND l_shipinstruct = 'DELIVER IN PERSON' AND (
  p_partkey = l_partkey AND p_brand = 'Brand#12' AND p_size BETWEEN 1 AND 5
    AND p_container IN ('SM BOX', 'SM CASE', 'SM PACK', 'SM PKG') AND l_quantity BETWEEN 1 AND 11
  OR p_partkey = l_partkey AND p_brand = 'Brand#23' AND p_size BETWEEN 1 AND 10
    AND p_container IN ('MED BAG', 'MED BOX', 'MED PACK', 'MED PKG')
    AND l_quantity BETWEEN 10 AND 20
  OR p_partkey = l_partkey AND p_brand = 'Brand#34' AND p_size BETWEEN 1 AND 15
    AND p_container IN ('LG BOX', 'LG CASE', 'LG PACK', 'LG PKG') AND l_quantity BETWEEN 20 AND 30);

-- 20. Suppliers with too much of some parts.
SELECT s_name, s_address FROM supplier JOIN nation ON n_nationkey = s_nationkey
WHERE n_name = 'CANADA' AND s_suppkey IN (
  SELECT ps_suppkey FROM partsupp
  WHERE ps_partkey IN (SELECT p_partkey FROM part WHERE p_name LIKE 'forest%') AND ps_availqty > (
    SELECT sum(l_quantity) * 0.5 FROM lineitem
    WHERE l_partkey = ps_partkey AND l_suppkey = ps_suppkey
      AND l_shipdate >= '1994-01-01' AND l_shipdate < date '1994-01-01' + interval '1' year))
ORDER BY 1;

-- 21. Suppliers who alone delayed a shared order.
SELECT s_name, count(*)
FROM supplier JOIN lineitem own ON l_suppkey = s_suppkey JOIN orders ON o_orderkey = l_orderkey
  JOIN nation ON n_nationkey = s_nationkey
WHERE n_name = 'SAUDI ARABIA' AND o_orderstatus = 'F' AND l_receiptdate > l_commitdate
  AND EXISTS (SELECT 1 FROM lineitem WHERE l_orderkey = own.l_orderkey AND l_suppkey <> own.l_suppkey)
  AND NOT EXISTS (
    SELECT 1 FROM lineitem
    WHERE l_orderkey = own.l_orderkey AND l_suppkey <> own.l_suppkey
      AND l_receiptdate > l_commitdate)
GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 100;

-- 22. Wealthy customers without an order, by country code.
SELECT substring(c_phone FOR 2), count(*), sum(c_acctbal) FROM customer
WHERE substring(c_phone FOR 2) IN ('13', '17', '18', '23', '29', '30', '31')
  AND c_acctbal > (
    SELECT avg(c_acctbal) FROM customer
    WHERE c_acctbal > 0 AND substring(c_phone FOR 2) IN ('13', '17', '18', '23', '29', '30', '31'))
  AND NOT EXISTS (SELECT 1 FROM orders WHERE o_custkey = c_custkey)
GROUP BY 1 ORDER BY 1;

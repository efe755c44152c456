-- Prints the first troubles around node :node, or nothing. :whose is "own" for the node's replicas,
-- or "others" for the replicas and time masters on which the cluster would depend without it.
--
-- A replica has caught up if it has applied what its leader had chosen half a second earlier.
SELECT coalesce(jsonb_object_agg(shard::text, chosen), '{}') AS marks
FROM isochron.groups WHERE role = 'leader' \gset
SELECT pg_sleep(0.5) AS slept \gset

WITH marks AS MATERIALIZED (
  SELECT key::bigint AS shard, value::bigint AS chosen FROM jsonb_each_text(:'marks')
), caught_up AS MATERIALIZED (
  SELECT shard, node
  FROM isochron.groups g JOIN marks m USING (shard) JOIN isochron.truetime t USING (node)
  WHERE g.applied >= m.chosen AND t.state IN ('synchronised', 'holdover')
), shards AS MATERIALIZED (
  SELECT shard, m.chosen IS NOT NULL AS led, p.replicas AS wanted,
         ARRAY(SELECT n FROM unnest(s.nodes) n WHERE n <> ALL (s.read_only)) AS members
  FROM isochron.shards s LEFT JOIN marks m USING (shard)
       LEFT JOIN isochron.placements p USING (shard)
  WHERE :node = ANY (s.nodes) AND :node <> ALL (s.read_only)
), behind AS (
  SELECT shard, unnest(members) AS node FROM shards WHERE led
  EXCEPT SELECT shard, node FROM caught_up
), clocks AS MATERIALIZED (
  SELECT node, clock_offset, masters AS present_masters, masters || next_masters AS masters
  FROM isochron.cluster_time
), silent_masters AS (
  SELECT unnest(masters) AS node FROM clocks WHERE node = :node AND node = ANY (masters)
  EXCEPT SELECT node FROM clocks WHERE clock_offset IS NOT NULL OR node = :node
), troubles (whose, trouble) AS (
  SELECT 'others', format('shard %s has no leader', shard) FROM shards WHERE NOT led
  UNION ALL
  SELECT 'others', format('shard %s has %s of %s replicas', shard, cardinality(members), wanted)
  FROM shards WHERE wanted >= 3 AND cardinality(members) < 3
  UNION ALL
  SELECT 'others', format('time master %s is silent', node) FROM silent_masters
  UNION ALL
  -- A new cluster needs some seconds to get three time masters.
  SELECT 'others', format('node %s is still the only time master', node) FROM clocks
  WHERE node = :node AND present_masters = ARRAY[node]
        AND EXISTS (SELECT FROM shards WHERE cardinality(members) >= 3)
  UNION ALL
  -- A new node does not wait for the replicas that are moving to it.
  SELECT CASE WHEN node = :node THEN 'own' ELSE 'others' END,
         format('node %s is down or behind in shard %s', node, shard)
  FROM behind JOIN shards USING (shard) WHERE node <> :node OR cardinality(members) <= wanted
)
SELECT string_agg(trouble, '; ' ORDER BY trouble)
FROM (SELECT trouble FROM troubles WHERE whose = :'whose' ORDER BY trouble LIMIT 3) AS first;

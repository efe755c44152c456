-- Texts in a database whose default collation is that of English.
create table t (id serial primary key, s text unique, v varchar(9), c text collate "C", j jsonb, a
  text[], n name);
insert into t (s,v,c,j,a,n) select w,w,w,jsonb_build_object('k',w),array[w],w from
  unnest('{zebra,Äpfel,apple,Bar,bar}'::text[]) w;
create index on t (v);
create index on t ((j->>'k'));
create index on t (lower(s));
create index on t using gin (a);
select s from t order by s;
select c from t order by c;
select n from t order by n;
select j->>'k' from t order by 1;
select j->>'k' from t where j->>'k' < 'bb' order by id;
select id from t where j->>'k' = 'bar';
select id from t where lower(s) = 'bar' order by 1;
select id from t where s like 'b%' or v ilike 'Z%' order by 1;
select id from t where a @> '{bar}';
select id from t where s = any('{bar,Bar}') and s in ('bar','x');
select min(s), max(j->>'k'), min(c), 'a' < 'B', 'a' < 'B' collate "C", greatest('a','B'),
  'a'::name < 'B' from t;
select 'B' union select 'a' order by 1;
select * from (values ('B'),('a')) v order by 1;
select string_agg(distinct j->>'k', ',' order by j->>'k'), array_agg(distinct j->>'k'),
  string_agg(distinct v, ',' order by v) from t;
select distinct on (j->>'k') id from t order by j->>'k';
select j->>'k', count(*), rank() over (order by j->>'k') from t group by 1 order by 1;
select percentile_disc(0.1) within group (order by j->>'k') from t;
select t.id from t join t u on t.s = u.c and t.v = u.j->>'k' order by 1;
select count(*) from t join pg_class on relname = s;
create table u as select 'B'::text x union all select 'a';
select * from u order by x;
create table f (s text references t(s));
insert into f values ('bar');
insert into t (s) values ('bar') on conflict (s) do update set v = 'q' returning v;
create view w as select s, s || 'x' y, id::text z from t;
select y from w order by y limit 2;
with recursive r(x) as (select 'a'::text union all select s from r, t where x = 'a' and id = 1)
  select * from r;
with recursive r(x) as (select s from t where id=1 union all select 'k' from r where x = 'zebra')
  select * from r;
create table p (s text) partition by range (s);
create table p1 partition of p for values from ('a') to ('c');
insert into p values ('B');
select * from p where s = 'B';
create function ff(x text) returns text language plpgsql as $$ declare y text := x; begin return y
  || (y < 'B'); end $$; select ff(s) from t order by id;
select collation_name from information_schema.columns where table_name = 't' and data_type <> 'name'
  order by
  ordinal_position;
alter table t alter v type text;
alter table t add z text default 'x';
alter table t alter c type text;
select c from t order by c;
create extension pg_trgm;
create index on t using gin (s gin_trgm_ops);
select id from t where s like '%pfe%';
create extension citext;
create table ci (e citext primary key);
insert into ci values ('Ab');
select * from ci where e = 'aB';
select to_tsvector('english', s) @@ 'bar' from t where id = 4;
create domain d as text;
create type ct as (x text);
create table dd (x d, y ct);
insert into dd values ('B', row('B')), ('a', row('a'));
select x from dd order by x;
select y from dd order by y;
-- A name and the texts that come from it compare bytes.
select min(n), max(n), min(n::text), min(lower(n)), bool_or(n < s || 'x'),
  bool_or(n < 'a'::text) from t;
select n::text from t order by 1;
select id from t order by n || 'x';
select t.id, u.id from t join t u on t.n = u.s and u.s < t.n || 'Z' order by 1;
-- The strings inside documents and records follow the locale, also beside an index.
create index on t (j);
select j from t order by j;
select j->'k' from t where j < '{"k": "bb"}' and j >= '{"k": "apple"}' order by 1 desc limit 2;
select id from t where j = '{"k": "bar"}' or j @> '{"k": "Bar"}'
  or j > all (array['{"k": "Y"}'::jsonb])
  order by 1;
select greatest('"a"'::jsonb, '"B"'), '{"a": 1}'::jsonb < '{"B": 1}', min(array[j]),
  jsonb_agg(distinct j),
  percentile_disc(0.3) within group (order by j), mode() within group (order by j),
  rank('{"k": "b"}') within group (order by j), rank('b') within group (order by j->>'k') from t;
select id, rank() over (order by j) from t order by 1;
select r from (select row(j->>'k', id) r from t) q order by r;
select q from (select n, j from t) q order by q;
select q from (select j from t) q order by q;
create table documents as select greatest(j, '{}') j from t;
create unique index on documents (j);
select j from documents where j = '{"k": "bar"}';
select width_bucket('a'::text, array['A', 'B']), width_bucket(s, array['b', 'Y']),
  width_bucket(c, array['Y', 'b']), width_bucket(j->'k', array['"b"', '"Y"']::jsonb[])
  from t order by id;
select citext_lt('Ä', 'b'), citext_cmp('Ä', 'b') < 0, citext_larger('Ä', 'b'), 'Ä'::citext < 'b';
select datlocprovider, daticulocale from pg_database where datname = current_database();
-- An index compares as its entries were stored, so a query that compares otherwise must not use it.
create table partial as select id, j, n from t;
create index on partial (id) where j > '{"k": "b"}';
create index on partial (id) where n::text > 'b';
select id from partial where j > '{"k": "b"}' order by 1;
select id from partial where n::text > 'b' order by 1;

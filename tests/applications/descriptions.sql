-- Descriptions of shop.sql that must read the same on Isochron and on PostgreSQL.
\d
\di
\dT
\dD+
\d+ customers
\d "Sales".*
\d log
\d address
\d tickets
\d customers_id_seq
\d emails
\d unpaid
\d+ totals
\d+ debtors
\dd
SELECT * FROM pg_sequences ORDER BY sequencename;
SELECT * FROM pg_indexes WHERE schemaname <> 'pg_catalog' ORDER BY indexname;
SELECT enumtypid::regtype, enumlabel FROM pg_enum ORDER BY enumsortorder;
SELECT conname, contype, conrelid::regclass, conindid::regclass, conkey, confkey, confdeltype,
       pg_get_constraintdef(oid)
  FROM pg_constraint WHERE oid >= 16384 ORDER BY conname;
SELECT * FROM information_schema.tables WHERE table_schema = 'public' ORDER BY 3;
SELECT * FROM information_schema.columns WHERE table_schema IN ('public', 'Sales') ORDER BY 3, 5;
SELECT * FROM information_schema.element_types WHERE object_schema = 'Sales';
SELECT * FROM information_schema.domains WHERE domain_schema = 'public';
SELECT * FROM information_schema.sequences ORDER BY 3;
SELECT * FROM information_schema.referential_constraints ORDER BY 3;
SELECT * FROM information_schema.key_column_usage WHERE table_schema = 'Sales' ORDER BY 3;
SELECT * FROM information_schema.constraint_column_usage WHERE table_schema = 'public' ORDER BY 7;
SELECT * FROM information_schema.view_table_usage WHERE view_schema = 'public' ORDER BY 3, 6;
SELECT * FROM information_schema.table_privileges WHERE table_schema = 'public' ORDER BY 5, 6;
SELECT schemaname, relname FROM pg_stat_user_tables ORDER BY 2;
SELECT relname, indexrelname FROM pg_stat_user_indexes ORDER BY 2;
SELECT indkey, indkey[0], indkey::int2[], array_lower(indclass, 1), generate_subscripts(indkey, 1)
  FROM pg_index WHERE indexrelid = 'kinds'::regclass;
SELECT * FROM pg_timezone_names WHERE name ~ '^(Australia|US)/' ORDER BY name;
SELECT relname, (SELECT max(attname) FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0),
       (SELECT count(*) FROM pg_enum WHERE enumlabel < relname)
  FROM pg_class c WHERE relkind = 'r' AND oid >= 16384 ORDER BY 1;
SELECT * FROM debtors;
SELECT * FROM totals ORDER BY customer;

add_floor(
  sql/catalog
  SOURCES
    catalog.cc
    catalog_records.cc
    catalog_rows.cc
    catalog_uses.cc
    key_space.cc
    legacy_rows.cc
    object.cc
    object_set.cc
    object_tree.cc
    oids.cc
    named_placement.cc
    placement_records.cc
    placement_uses.cc
    privileges.cc
    publication.cc
    publication_records.cc
    rights.cc
    rights_records.cc
    definition_records.cc
    partition_map.cc
    partition_records.cc
    removals.cc
    routine.cc
    routine_records.cc
    table.cc
    table_ids.cc
    trigger_records.cc
    versioned_catalog.cc
    comments.cc extensions.cc
    change_announcer.cc
    loop_lease.cc
    homes.cc
    local_reads.cc
    region_lease.cc
    schema_lease.cc
    text_search.cc
    search_records.cc
    record_level.cc
    index_records.cc
    cluster_privileges.cc
    snapshot_rights.cc
    subscription.cc
  PROTOS catalog.proto schema_lease.proto
  FLOORS runtime truetime storage txn sql/types
  PACKAGES absl::function_ref absl::inlined_vector absl::status absl::statusor absl::strings)

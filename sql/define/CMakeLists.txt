add_floor(
  sql/define
  SOURCES
    acl_changes.cc
    alter.cc
    alter_column.cc
    alter_hints.cc
    collations.cc columns.cc
         
    comment.cc
    constraints.cc
    create_aggregate.cc
    create_routine.cc
    alter_routine.cc
    routine_names.cc
    create_table.cc
    dependencies.cc
    drop.cc
    edit_schema.cc
    editor.cc
    index_methods.cc
    indexes.cc
    inherited_parts.cc
    interleaving.cc
    partitions.cc
    grant_targets.cc
    grants.cc
    memberships.cc
    owners.cc
    policies.cc
    publications.cc
    named_objects.cc
    names.cc
    namespaces.cc
    renames.cc
    roles_and_defaults.cc
    row_work.cc
    sequences.cc
    split_points.cc
    storage_hints.cc
    table_placement.cc
    triggers.cc
    definitions.cc
    user_types.cc
    views.cc
    search_objects.cc
  FLOORS runtime storage sql/types sql/syntax sql/catalog sql/rows sql/expression sql/plan
  PACKAGES absl::status absl::statusor absl::strings)

add_floor(
  sql/engine/views
  SOURCES
    information_schema.cc
    privilege_views.cc
    publication_views.cc
    relation_views.cc
    role_views.cc
          search_views.cc
    routine_views.cc
    server_views.cc
    catalog_builtins.cc
    catalog_rows.cc
    empty_views.cc
    trigger_views.cc
    type_views.cc
    updatable.cc
    object_description.cc
    refused_functions.cc
    rule_tree.cc
    tool_functions.cc
    standard_functions.cc
    standard_usage.cc
    type_measures.cc
    view_rows.cc
    comment_views.cc
    constraint_views.cc
    dependency_views.cc
          statistics_views.cc
          partition_views.cc
  FLOORS runtime storage txn sql/engine/types sql/engine/syntax sql/engine/catalog
         sql/engine/expression sql/engine/plan sql/engine/exec sql/engine/roles
  PACKAGES absl::span absl::strings)

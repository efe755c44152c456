add_floor(
  sql/syntax
  SOURCES
    convert_alter.cc
    convert_changes.cc
    convert_expression.cc
    convert_function.cc
    convert_query.cc
    convert_schema.cc
    convert_session.cc
    convert_statement.cc
    convert_table.cc
    convert_trigger.cc
    expression.cc
    nesting.cc
    parse.cc
    resolved.cc
    pg_tree.cc
    convert_role.cc
    convert_utility.cc
    convert_maintenance.cc
    feature_names.cc
    tokens.cc
    convert_objects.cc
    convert_view.cc
    keywords.cc
  FLOORS storage sql/types
  PACKAGES absl::cleanup absl::span absl::status absl::statusor absl::strings pg_query)

// The kinds of objects that statements name.
#include <algorithm>
#include <optional>

#include "sql/engine/syntax/conversion/convert_table.h"
#include "sql/engine/syntax/conversion/feature_names.h"
#include "sql/engine/syntax/trees/schema_statement.h"
#include "sql/engine/types/error.h"

namespace sql::syntax {
namespace {

struct ObjectWords {
  ObjectKind kind;
  PgQuery__ObjectType parsed;
  const char* noun;  // sql/engine/define finds the kind of the catalog by it.
};

constexpr ObjectWords kObjectWords[] = {
    {ObjectKind::kTable, PG_QUERY__OBJECT_TYPE__OBJECT_TABLE, "table"},
    {ObjectKind::kIndex, PG_QUERY__OBJECT_TYPE__OBJECT_INDEX, "index"},
    {ObjectKind::kView, PG_QUERY__OBJECT_TYPE__OBJECT_VIEW, "view"},
    {ObjectKind::kSchema, PG_QUERY__OBJECT_TYPE__OBJECT_SCHEMA, "schema"},
    {ObjectKind::kSequence, PG_QUERY__OBJECT_TYPE__OBJECT_SEQUENCE, "sequence"},
    {ObjectKind::kMaterializedView, PG_QUERY__OBJECT_TYPE__OBJECT_MATVIEW, "materialized view"},
    {ObjectKind::kType, PG_QUERY__OBJECT_TYPE__OBJECT_TYPE, "type"},
    {ObjectKind::kDomain, PG_QUERY__OBJECT_TYPE__OBJECT_DOMAIN, "domain"},
    {ObjectKind::kExtension, PG_QUERY__OBJECT_TYPE__OBJECT_EXTENSION, "extension"},
    {ObjectKind::kDatabase, PG_QUERY__OBJECT_TYPE__OBJECT_DATABASE, "database"},
    {ObjectKind::kCollation, PG_QUERY__OBJECT_TYPE__OBJECT_COLLATION, "collation"},
    {ObjectKind::kPublication, PG_QUERY__OBJECT_TYPE__OBJECT_PUBLICATION, "publication"},
    {ObjectKind::kSubscription, PG_QUERY__OBJECT_TYPE__OBJECT_SUBSCRIPTION, "subscription"},
};

}  // namespace

PgQuery__ObjectType ObjectTypeOf(const PgQuery__Node& node) {
  switch (node.node_case) {
    case PG_QUERY__NODE__NODE_DEFINE_STMT:
      return node.define_stmt->kind;
    case PG_QUERY__NODE__NODE_ALTER_TSCONFIGURATION_STMT:
      return PG_QUERY__OBJECT_TYPE__OBJECT_TSCONFIGURATION;
    case PG_QUERY__NODE__NODE_ALTER_TSDICTIONARY_STMT:
      return PG_QUERY__OBJECT_TYPE__OBJECT_TSDICTIONARY;
    case PG_QUERY__NODE__NODE_RENAME_STMT:
      return node.rename_stmt->rename_type;
    case PG_QUERY__NODE__NODE_ALTER_OBJECT_SCHEMA_STMT:
      return node.alter_object_schema_stmt->object_type;
    case PG_QUERY__NODE__NODE_ALTER_OWNER_STMT:
      return node.alter_owner_stmt->object_type;
    case PG_QUERY__NODE__NODE_COMMENT_STMT:
      return node.comment_stmt->objtype;
    case PG_QUERY__NODE__NODE_DROP_STMT:
      return node.drop_stmt->remove_type;
    case PG_QUERY__NODE__NODE_CREATE_FUNCTION_STMT:
      return node.create_function_stmt->is_procedure ? PG_QUERY__OBJECT_TYPE__OBJECT_PROCEDURE
                                                     : PG_QUERY__OBJECT_TYPE__OBJECT_FUNCTION;
    case PG_QUERY__NODE__NODE_ALTER_FUNCTION_STMT:
      return node.alter_function_stmt->objtype;
    case PG_QUERY__NODE__NODE_ALTER_OPERATOR_STMT:
      return PG_QUERY__OBJECT_TYPE__OBJECT_OPERATOR;
    case PG_QUERY__NODE__NODE_CREATE_CAST_STMT:
      return PG_QUERY__OBJECT_TYPE__OBJECT_CAST;
    default:
      return PG_QUERY__OBJECT_TYPE__OBJECT_TYPE_UNDEFINED;
  }
}

absl::StatusOr<ObjectKind> ToObjectKind(PgQuery__ObjectType type, absl::string_view text) {
  for (const ObjectWords& words : kObjectWords) {
    if (words.parsed == type) return words.kind;
  }
  return NotSupported(FeatureOf(text), 0);
}

const char* NameOf(ObjectKind kind) {
  return std::ranges::find(kObjectWords, kind, &ObjectWords::kind)->noun;
}

std::optional<ObjectKind> KindNamed(std::string_view noun) {
  for (const ObjectWords& words : kObjectWords) {
    if (words.noun == noun) return words.kind;
  }
  return std::nullopt;
}

}  // namespace sql::syntax

// Converts CREATE TABLE, CREATE INDEX and DROP. Columns and constraints are in convert_table.cc.
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/status_macros.h"
#include "sql/syntax/convert.h"
#include "sql/syntax/convert_table.h"
#include "sql/syntax/feature_names.h"
#include "sql/types/error.h"

namespace sql::syntax {
namespace {

// Rejects unsupported kinds of table, such as temporary, partitioned and inheriting tables.
absl::Status RefuseKinds(const PgQuery__CreateStmt& written, int position) {
  if (*written.relation->relpersistence == 't') return NotSupported("a temporary table", position);
  if (written.oncommit > PG_QUERY__ON_COMMIT_ACTION__ONCOMMIT_NOOP) {
    return SqlError(sqlstate::kInvalidTableDefinition,
                    "ON COMMIT can only be used on temporary tables");
  }
  if (written.partspec != nullptr || written.partbound != nullptr) {
    return NotSupported("a partitioned table", position);
  }
  if (written.n_inh_relations > 0) return NotSupported("INHERITS", position);
  if (written.of_typename != nullptr) return NotSupported("CREATE TABLE ... OF", position);
  if (*written.tablespacename != '\0') return NotSupported("TABLESPACE", position);
  if (*written.access_method != '\0') return NotSupported("a table's access method", position);
  return absl::OkStatus();
}

absl::StatusOr<ColumnOrder> ToIndexColumn(const PgQuery__IndexElem& written, int position) {
  if (written.expr != nullptr) return NotSupported("an index on an expression", position);
  if (written.n_opclassopts > 0) return NotSupported("an operator class parameter", position);
  ColumnOrder column{.column = written.name,
                     .descending = written.ordering == PG_QUERY__SORT_BY_DIR__SORTBY_DESC,
                     .nulls_first = NullsFirst(written.nulls_ordering),
                     .collated = written.n_collation > 0};
  if (column.collated) {
    RETURN_IF_ERROR(CheckCollation(List(written.n_collation, written.collation), position));
  }
  Name name = ToStrings(List(written.n_opclass, written.opclass));
  if (name.size() == 2 && name.front() == "pg_catalog") name.erase(name.begin());
  column.operator_class = absl::StrJoin(name, ".");
  return column;
}

absl::Status CheckIncluded(const PgQuery__IndexElem& written, int position) {
  if (written.expr != nullptr) return NotSupported("an index on an expression", position);
  const auto refuse = [](absl::string_view what) {
    constexpr char kInvalidObjectDefinition[] = "42P17";
    return SqlError(kInvalidObjectDefinition,
                    absl::StrCat("including column does not support ", what));
  };
  if (written.n_collation > 0) return refuse("a collation");
  if (written.n_opclass > 0) return refuse("an operator class");
  if (written.ordering != PG_QUERY__SORT_BY_DIR__SORTBY_DEFAULT) return refuse("ASC/DESC options");
  if (NullsFirst(written.nulls_ordering).has_value()) return refuse("NULLS FIRST/LAST options");
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<SchemaCommand::Node> ToCreateTable(const PgQuery__CreateStmt& written,
                                                  Conversion* conversion) {
  CreateTable table{.table = ToName(*written.relation, conversion),
                    .if_not_exists = written.if_not_exists != 0,
                    .columns = {},
                    .unlogged = *written.relation->relpersistence == 'u',
                    .position = conversion->At(written.relation->location)};
  RETURN_IF_ERROR(RefuseKinds(written, table.position));
  for (const PgQuery__Node* node : List(written.n_table_elts, written.table_elts)) {
    if (node->node_case == PG_QUERY__NODE__NODE_COLUMN_DEF) {
      ASSIGN_OR_RETURN(table.columns.emplace_back(),
                       ToColumnDefinition(*node->column_def, &table.constraints, conversion));
    } else if (node->node_case == PG_QUERY__NODE__NODE_CONSTRAINT) {
      ASSIGN_OR_RETURN(Constraint constraint, ToConstraint(*node->constraint, "", conversion));
      table.constraints.push_back(std::move(constraint));
    } else {
      return NotSupported("LIKE in CREATE TABLE", table.position);
    }
  }
  ASSIGN_OR_RETURN(table.storage, ToStorage(List(written.n_options, written.options), conversion));
  return table;
}

absl::StatusOr<CreateIndex> ToCreateIndex(const PgQuery__IndexStmt& written,
                                          Conversion* conversion) {
  CreateIndex index{.name = written.idxname,
                    .table = ToName(*written.relation, conversion),
                    .columns = {},
                    .unique = written.unique != 0,
                    .if_not_exists = written.if_not_exists != 0,
                    .position = conversion->At(written.relation->location)};
  if (const absl::string_view method = written.access_method; method != "btree") {
    return NotSupported(absl::StrCat("the index method ", method), index.position);
  }
  if (written.where_clause != nullptr) return NotSupported("a partial index", index.position);
  if (written.nulls_not_distinct) return NotSupported("NULLS NOT DISTINCT", index.position);
  if (*written.table_space != '\0') return NotSupported("TABLESPACE", index.position);
  for (const PgQuery__Node* node : List(written.n_index_params, written.index_params)) {
    ASSIGN_OR_RETURN(index.columns.emplace_back(),
                     ToIndexColumn(*node->index_elem, index.position));
  }
  for (const PgQuery__Node* node :
       List(written.n_index_including_params, written.index_including_params)) {
    RETURN_IF_ERROR(CheckIncluded(*node->index_elem, index.position));
    index.include.emplace_back(node->index_elem->name);
  }
  ASSIGN_OR_RETURN(index.storage, ToStorage(List(written.n_options, written.options), conversion));
  return index;
}

absl::StatusOr<Drop> ToDrop(const PgQuery__DropStmt& written, absl::string_view text,
                            Conversion* conversion) {
  Drop drop{.names = {},
            .if_exists = written.missing_ok != 0,
            .cascade = written.behavior == PG_QUERY__DROP_BEHAVIOR__DROP_CASCADE,
            .position = 0};
  switch (written.remove_type) {
    case PG_QUERY__OBJECT_TYPE__OBJECT_TABLE:
      drop.kind = Drop::Kind::kTable;
      break;
    case PG_QUERY__OBJECT_TYPE__OBJECT_INDEX:
      drop.kind = Drop::Kind::kIndex;
      break;
    case PG_QUERY__OBJECT_TYPE__OBJECT_VIEW:
      drop.kind = Drop::Kind::kView;
      break;
    case PG_QUERY__OBJECT_TYPE__OBJECT_SCHEMA:
      drop.kind = Drop::Kind::kSchema;
      break;
    case PG_QUERY__OBJECT_TYPE__OBJECT_SEQUENCE:
      drop.kind = Drop::Kind::kSequence;
      break;
    default:
      return NotSupported(FeatureOf(text), 0);
  }
  for (PgQuery__Node* const node : List(written.n_objects, written.objects)) {
    if (node->node_case == PG_QUERY__NODE__NODE_LIST) {
      ASSIGN_OR_RETURN(
          drop.names.emplace_back(),
          ToRelationName(ToStrings(List(node->list->n_items, node->list->items)), conversion));
    } else {
      drop.names.push_back(ToStrings(PgNodes(&node, 1)));
    }
  }
  return drop;
}

}  // namespace sql::syntax

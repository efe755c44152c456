// Converts CREATE TABLE, CREATE INDEX and DROP. Columns and constraints are in convert_table.cc.
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/syntax/conversion/convert.h"
#include "sql/engine/syntax/conversion/convert_table.h"
#include "sql/engine/types/error.h"

namespace sql::syntax {
namespace {

// Rejects unsupported kinds of table, such as typed tables.
absl::Status RefuseKinds(const PgQuery__CreateStmt& written, int position) {
  if (written.of_typename != nullptr) return NotSupported("CREATE TABLE ... OF", position);
  RETURN_IF_ERROR(CheckTablespace(written.tablespacename, position));
  return CheckTableMethod(written.access_method, position);
}

absl::StatusOr<PartitionKey> ToPartitionKey(const PgQuery__PartitionSpec& written,
                                            Conversion* conversion) {
  PartitionKey key;
  const std::string strategy = absl::AsciiStrToLower(written.strategy);
  if (strategy == "range" || strategy == "hash") {
    key.strategy = strategy == "hash" ? PartitionStrategy::kHash : PartitionStrategy::kRange;
  } else if (strategy != "list") {
    return SqlError(sqlstate::kInvalidParameter,
                    absl::StrCat("unrecognized partitioning strategy \"", strategy, "\""));
  }
  for (const PgQuery__Node* node : List(written.n_part_params, written.part_params)) {
    const PgQuery__PartitionElem& part = *node->partition_elem;
    PgQuery__IndexElem column;
    pg_query__index_elem__init(&column);
    column.name = part.name;
    column.expr = part.expr;
    column.n_collation = part.n_collation;
    column.collation = part.collation;
    column.n_opclass = part.n_opclass;
    column.opclass = part.opclass;
    ASSIGN_OR_RETURN(key.columns.emplace_back(), ToIndexColumn(column, conversion));
  }
  return key;
}

absl::Status CheckIncluded(const PgQuery__IndexElem& written, int position) {
  if (written.expr != nullptr) return NotSupported("an expression in INCLUDE", position);
  const auto refuse = [](absl::string_view what) {
    return SqlError(sqlstate::kInvalidObjectDefinition,
                    absl::StrCat("including column does not support ", what));
  };
  if (written.n_collation > 0) return refuse("a collation");
  if (written.n_opclass > 0) return refuse("an operator class");
  if (written.ordering != PG_QUERY__SORT_BY_DIR__SORTBY_DEFAULT) return refuse("ASC/DESC options");
  if (NullsFirst(written.nulls_ordering).has_value()) return refuse("NULLS FIRST/LAST options");
  return absl::OkStatus();
}

LikeClause ToLikeClause(const PgQuery__TableLikeClause& written, size_t before_column,
                        Conversion* conversion) {
  // The options are a bit set, and the library numbers the bits from 1.
  const auto includes = [&written](PgQuery__TableLikeOption option) {
    return (written.options & (1U << (option - 1))) != 0;
  };
  return {.source = ToName(*written.relation, conversion),
          .before_column = before_column,
          .comments = includes(PG_QUERY__TABLE_LIKE_OPTION__CREATE_TABLE_LIKE_COMMENTS),
          .checks = includes(PG_QUERY__TABLE_LIKE_OPTION__CREATE_TABLE_LIKE_CONSTRAINTS),
          .defaults = includes(PG_QUERY__TABLE_LIKE_OPTION__CREATE_TABLE_LIKE_DEFAULTS),
          .generated = includes(PG_QUERY__TABLE_LIKE_OPTION__CREATE_TABLE_LIKE_GENERATED),
          .identity = includes(PG_QUERY__TABLE_LIKE_OPTION__CREATE_TABLE_LIKE_IDENTITY),
          .indexes = includes(PG_QUERY__TABLE_LIKE_OPTION__CREATE_TABLE_LIKE_INDEXES)};
}

}  // namespace

absl::StatusOr<PartitionValues> ToPartitionValues(const PgQuery__PartitionBoundSpec& written,
                                                  Conversion* conversion) {
  PartitionValues bound{.modulus = written.modulus,
                        .remainder = written.remainder,
                        .position = conversion->At(written.location)};
  if (written.is_default) return bound;
  bound.strategy = *written.strategy == 'l'   ? PartitionStrategy::kList
                   : *written.strategy == 'r' ? PartitionStrategy::kRange
                                              : PartitionStrategy::kHash;
  for (const auto& [nodes, texts] :
       {std::pair(List(written.n_listdatums, written.listdatums), &bound.listed),
        std::pair(List(written.n_lowerdatums, written.lowerdatums), &bound.from),
        std::pair(List(written.n_upperdatums, written.upperdatums), &bound.to)}) {
    for (PgQuery__Node* node : nodes) {
      ASSIGN_OR_RETURN(texts->emplace_back(), ToExpressionText(node, conversion));
    }
  }
  return bound;
}

CreateTable ToNewTable(const PgQuery__RangeVar& name, PgQuery__OnCommitAction on_commit,
                       Conversion* conversion) {
  return {.table = ToName(name, conversion),
          .columns = {},
          .unlogged = *name.relpersistence == 'u',
          .temporary = *name.relpersistence == 't',
          .on_commit = static_cast<OnCommit>(on_commit - PG_QUERY__ON_COMMIT_ACTION__ONCOMMIT_NOOP),
          .position = conversion->At(name.location)};
}

absl::StatusOr<CreateTable> ToCreateTable(const PgQuery__CreateStmt& written,
                                          Conversion* conversion) {
  CreateTable table = ToNewTable(*written.relation, written.oncommit, conversion);
  table.if_not_exists = written.if_not_exists != 0;
  RETURN_IF_ERROR(RefuseKinds(written, table.position));
  if (written.partspec != nullptr) {
    ASSIGN_OR_RETURN(table.partition_by, ToPartitionKey(*written.partspec, conversion));
  }
  if (written.partbound != nullptr) {
    table.partition_of = ToName(*written.inh_relations[0]->range_var, conversion);
    ASSIGN_OR_RETURN(table.bound, ToPartitionValues(*written.partbound, conversion));
  } else {
    for (const PgQuery__Node* parent : List(written.n_inh_relations, written.inh_relations))
      table.inherits.push_back(ToName(*parent->range_var, conversion));
  }
  for (const PgQuery__Node* node : List(written.n_table_elts, written.table_elts)) {
    if (node->node_case == PG_QUERY__NODE__NODE_COLUMN_DEF) {
      ASSIGN_OR_RETURN(table.columns.emplace_back(),
                       ToColumnDefinition(*node->column_def, &table.constraints, conversion));
    } else if (node->node_case == PG_QUERY__NODE__NODE_CONSTRAINT) {
      ASSIGN_OR_RETURN(Constraint constraint, ToConstraint(*node->constraint, "", conversion));
      table.constraints.push_back(std::move(constraint));
    } else {
      table.likes.push_back(
          ToLikeClause(*node->table_like_clause, table.columns.size(), conversion));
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
                    .nulls_not_distinct = written.nulls_not_distinct != 0,
                    .method = written.access_method,
                    .if_not_exists = written.if_not_exists != 0,
                    .position = conversion->At(written.relation->location)};
  index.only = written.relation->inh == 0;
  ASSIGN_OR_RETURN(index.predicate_text, ToExpressionText(written.where_clause, conversion));
  RETURN_IF_ERROR(CheckTablespace(written.table_space, index.position));
  for (const PgQuery__Node* node : List(written.n_index_params, written.index_params)) {
    ASSIGN_OR_RETURN(index.columns.emplace_back(), ToIndexColumn(*node->index_elem, conversion));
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
            .cascade = Cascades(written.behavior),
            .position = 0};
  ASSIGN_OR_RETURN(drop.kind, ToObjectKind(written.remove_type, text));
  for (const PgQuery__Node* node : List(written.n_objects, written.objects)) {
    ASSIGN_OR_RETURN(drop.names.emplace_back(), ToObjectName(*node, conversion));
  }
  return drop;
}

}  // namespace sql::syntax

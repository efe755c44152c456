// Converts CREATE PUBLICATION, and the forms of ALTER PUBLICATION that change its contents.
#include <string>
#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/syntax/conversion/convert_table.h"
#include "sql/engine/types/error.h"

namespace sql::syntax {
namespace {

template <typename Written>
absl::StatusOr<ChangePublication> ReadPublication(const Written& written,
                                                  ChangePublication::Kind kind,
                                                  Conversion* conversion) {
  ChangePublication change{kind, written.pubname, written.for_all_tables != 0};
  const PgNodes options = List(written.n_options, written.options);
  RETURN_IF_ERROR(RefuseRepeatedOptions(options, conversion));
  for (const PgQuery__Node* node : options) {
    const PgQuery__DefElem& option = *node->def_elem;
    const std::string name = option.defname;
    if (name == "publish") {
      ASSIGN_OR_RETURN(change.publish, OptionValue(option, conversion));
    } else if (name == "publish_via_partition_root") {
      ASSIGN_OR_RETURN(change.via_root, BooleanOption(option, conversion));
    } else {
      return SqlError(sqlstate::kSyntaxError,
                      "unrecognized publication parameter: \"" + name + "\"");
    }
  }
  for (const PgQuery__Node* node : List(written.n_pubobjects, written.pubobjects)) {
    const PgQuery__PublicationObjSpec& object = *node->publication_obj_spec;
    if (object.pubobjtype != PG_QUERY__PUBLICATION_OBJ_SPEC_TYPE__PUBLICATIONOBJ_TABLE) {
      change.schemas.emplace_back(object.name);
      continue;
    }
    const PgQuery__PublicationTable& table = *object.pubtable;
    ASSIGN_OR_RETURN(std::string filter, ToExpressionText(table.where_clause, conversion));
    change.tables.push_back({ToName(*table.relation, conversion),
                             ToStrings(List(table.n_columns, table.columns)), std::move(filter),
                             table.relation->inh == 0});
  }
  return change;
}

}  // namespace

absl::StatusOr<ChangePublication> ToChangePublication(const PgQuery__Node& node,
                                                      Conversion* conversion) {
  using Kind = ChangePublication::Kind;
  if (node.node_case == PG_QUERY__NODE__NODE_CREATE_PUBLICATION_STMT) {
    return ReadPublication(*node.create_publication_stmt, Kind::kCreate, conversion);
  }
  const PgQuery__AlterPublicationStmt& alter = *node.alter_publication_stmt;
  Kind kind = Kind::kAdd;
  if (alter.action == PG_QUERY__ALTER_PUBLICATION_ACTION__AP_DropObjects) kind = Kind::kDrop;
  if (alter.action == PG_QUERY__ALTER_PUBLICATION_ACTION__AP_SetObjects) kind = Kind::kSet;
  return ReadPublication(alter, kind, conversion);
}

}  // namespace sql::syntax

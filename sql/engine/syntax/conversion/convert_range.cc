// Converts CREATE TYPE ... AS RANGE.
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/syntax/conversion/convert_table.h"
#include "sql/engine/types/error.h"

namespace sql::syntax {
namespace {

// The grammar reads every name in the list as that of a type, or as a string.
absl::StatusOr<TypeName> RangeAttributeValue(const PgQuery__DefElem& option,
                                             Conversion* conversion) {
  const auto kind = option.arg != nullptr ? option.arg->node_case : PG_QUERY__NODE__NODE__NOT_SET;
  if (kind == PG_QUERY__NODE__NODE_TYPE_NAME) return ToTypeName(*option.arg->type_name, conversion);
  if (kind == PG_QUERY__NODE__NODE_STRING) return TypeName{.name = {option.arg->string->sval}};
  return SqlError(sqlstate::kSyntaxError,
                  absl::StrCat("argument of ", option.defname, " must be a name"));
}

}  // namespace

absl::StatusOr<CreateRange> ToCreateRange(const PgQuery__CreateRangeStmt& written,
                                          Conversion* conversion) {
  CreateRange create;
  ASSIGN_OR_RETURN(
      create.type,
      ToRelationName(ToStrings(List(written.n_type_name, written.type_name)), conversion));
  const PgNodes options = List(written.n_params, written.params);
  RETURN_IF_ERROR(RefuseRepeatedOptions(options, conversion));
  for (const PgQuery__Node* node : options) {
    const std::string name = node->def_elem->defname;
    ASSIGN_OR_RETURN(TypeName value, RangeAttributeValue(*node->def_elem, conversion));
    if (name == "subtype") {
      create.subtype = std::move(value);
    } else if (name == "subtype_opclass") {
      create.operator_class = std::move(value.name);
    } else if (name == "collation") {
      create.collation = std::move(value.name);
    } else if (name == "subtype_diff") {
      create.difference = std::move(value.name);
    } else if (name == "multirange_type_name") {
      ASSIGN_OR_RETURN(create.multirange, ToRelationName(std::move(value.name), conversion));
    } else if (name == "canonical") {
      return NotSupported("a canonical function for a range type");
    } else {
      return SqlError(sqlstate::kSyntaxError,
                      absl::StrCat("type attribute \"", name, "\" not recognized"));
    }
  }
  if (create.subtype.name.empty())
    return SqlError(sqlstate::kSyntaxError, "type attribute \"subtype\" is required");
  return create;
}

}  // namespace sql::syntax

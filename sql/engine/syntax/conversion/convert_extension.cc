// Converts CREATE EXTENSION, and ALTER EXTENSION with UPDATE, ADD or DROP.
#include <optional>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "sql/engine/syntax/conversion/convert_operator.h"
#include "sql/engine/syntax/conversion/convert_routine.h"
#include "sql/engine/syntax/conversion/convert_table.h"
#include "sql/engine/types/error.h"

namespace sql::syntax {
namespace {

absl::StatusOr<InstallExtension> WithExtensionOptions(InstallExtension install, PgNodes written,
                                                      Conversion* conversion) {
  RETURN_IF_ERROR(RefuseRepeatedOptions(written, conversion));
  ASSIGN_OR_RETURN(const std::vector<StorageParameter> options, ToStorage(written, conversion));
  for (const StorageParameter& option : options) {
    if (option.name == "schema") install.schema = option.value;
    if (option.name == "new_version") install.version = option.value;
    if (option.name == "cascade") install.cascade = true;
  }
  return install;
}

}  // namespace

absl::StatusOr<InstallExtension> ToCreateExtension(const PgQuery__CreateExtensionStmt& written,
                                                   Conversion* conversion) {
  return WithExtensionOptions(
      {.name = written.extname, .if_not_exists = written.if_not_exists != 0},
      List(written.n_options, written.options), conversion);
}

absl::StatusOr<InstallExtension> ToUpdateExtension(const PgQuery__AlterExtensionStmt& written,
                                                   Conversion* conversion) {
  return WithExtensionOptions({.name = written.extname, .update = true},
                              List(written.n_options, written.options), conversion);
}

absl::StatusOr<ChangeMember> ToChangeMember(const PgQuery__AlterExtensionContentsStmt& written,
                                            Conversion* conversion) {
  ChangeMember change{.extension = written.extname, .add = written.action > 0};
  if (const std::optional<RoutineKind> kind = ToRoutineKind(written.objtype)) {
    ASSIGN_OR_RETURN(change.member,
                     ToRoutineName(*kind, *written.object->object_with_args, conversion));
    return change;
  }
  if (IsOperatorOrCast(written.objtype)) {
    ASSIGN_OR_RETURN(change.member, ToOperatorOrCast(*written.object, conversion));
    return change;
  }
  const bool dictionary = written.objtype == PG_QUERY__OBJECT_TYPE__OBJECT_TSDICTIONARY;
  if (dictionary || written.objtype == PG_QUERY__OBJECT_TYPE__OBJECT_TSCONFIGURATION) {
    ASSIGN_OR_RETURN(Name name, ToObjectName(*written.object, conversion));
    change.member = ChangeMember::OfTextSearch{dictionary, std::move(name)};
    return change;
  }
  const absl::StatusOr<ObjectKind> kind = ToObjectKind(written.objtype, "");
  if (!kind.ok()) return NotSupported("an object of this kind in an extension");
  using enum ObjectKind;
  for (const ObjectKind refused : {kIndex, kExtension, kDatabase, kPublication, kSubscription}) {
    if (*kind != refused) continue;
    return SqlError(sqlstate::kInvalidObjectDefinition,
                    "cannot add an object of this type to an extension");
  }
  ASSIGN_OR_RETURN(Name name, ToObjectName(*written.object, conversion));
  change.member = ChangeMember::Named{*kind, std::move(name)};
  return change;
}

}  // namespace sql::syntax

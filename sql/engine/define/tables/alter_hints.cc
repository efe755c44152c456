// The actions of ALTER TABLE that tune PostgreSQL's planner or its heap. They are checked as
// PostgreSQL checks them, and a notice says that they have no effect.
#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/define/columns.h"
#include "sql/engine/define/commands.h"
#include "sql/engine/define/errors.h"
#include "sql/engine/define/placements/local_reads.h"
#include "sql/engine/define/placements/placements.h"
#include "sql/engine/define/placements/storage_parameters.h"
#include "sql/engine/define/tables/audited_tables.h"
#include "sql/engine/define/tables/expiry.h"
#include "sql/engine/define/tables/storage_hints.h"

namespace sql::define {
namespace {

absl::Status CheckStorageKind(const std::string& written, const Type& type) {
  const std::string kind = absl::AsciiStrToLower(written);
  if (kind == "plain") return absl::OkStatus();
  if (kind != "external" && kind != "extended" && kind != "main") {
    return Error(sqlstate::kInvalidParameter, "invalid storage type ", Quoted(written));
  }
  if (LengthOf(type) < 0) return absl::OkStatus();
  return Error(sqlstate::kFeatureNotSupported, "column data type ", TypeName(type),
               " can only have storage PLAIN");
}

absl::Status CheckCompressionMethod(const std::string& method, const Type& type) {
  if (method == "default") return absl::OkStatus();
  if (LengthOf(type) > 0) {
    return Error(sqlstate::kFeatureNotSupported, "column data type ", TypeName(type),
                 " does not support compression");
  }
  if (method == "pglz" || method == "lz4") return absl::OkStatus();
  return Error(sqlstate::kInvalidParameter, "invalid compression method ", Quoted(method));
}

absl::Status CheckHintedIndex(const Table& table, const std::string& name) {
  if (name.empty() || table.FindIndex(name) != nullptr) return absl::OkStatus();
  return Error(sqlstate::kUndefinedObject, "index ", Quoted(name), " for table ",
               Quoted(table.name), " does not exist");
}

// Hints are not stored, so only Isochron's own parameters would have anything to reset.
absl::Status CheckResettable(const syntax::StorageParameter& parameter) {
  TablePlacement placement;
  const bool is_own = ReadPlacement(parameter, &placement).value_or(true) ||
                      parameter.name == "split_at" || parameter.name == "interleave_in";
  if (!is_own) return absl::OkStatus();
  return NotSupported(absl::StrCat("RESET of ", parameter.name), parameter.position);
}

absl::Status ResetPlacing(const std::vector<syntax::StorageParameter>& written,
                          const Editor& editor, Table* table) {
  const bool placement = ResetsPlacement(written);
  const bool local_reads =
      std::ranges::count(written, kLocalReads, &syntax::StorageParameter::name) > 0;
  if (placement) table->placement.clear();
  // An owner may refuse local reads without that right, and so may take the refusal back.
  const bool places = placement || (local_reads && !table->bars_local_reads);
  if (local_reads) table->local_reads = table->bars_local_reads = false;
  return places ? RequireRightToPlace(editor) : absl::OkStatus();
}

}  // namespace

absl::Status Apply(const AlterTable::Hint& action, Table* table, Editor* editor) {
  using Kind = AlterTable::Hint::Kind;
  Type type;
  if (!action.column.empty()) {
    ASSIGN_OR_RETURN(const size_t position, RequireColumn(*table, action.column));
    type = table->columns[position].type;
  }
  switch (action.kind) {
    case Kind::kStatistics:
      if (!action.parameters.empty())
        return Error(sqlstate::kFeatureNotSupported, "cannot refer to non-index column by number");
      if (int target = 0; absl::SimpleAtoi(action.value, &target) && target < -1) {
        return Error(sqlstate::kInvalidParameter, "statistics target ", target, " is too low");
      }
      editor->Notice("SET STATISTICS has no effect: ANALYZE chooses what it gathers");
      break;
    case Kind::kColumnOptions:
      for (const syntax::StorageParameter& parameter : action.parameters) {
        RETURN_IF_ERROR(CheckColumnHint(parameter));
        editor->Notice(absl::StrCat("column option ", Quoted(parameter.name), " has no effect"));
      }
      break;
    case Kind::kStorage:
      RETURN_IF_ERROR(CheckStorageKind(action.value, type));
      editor->Notice("SET STORAGE has no effect");
      break;
    case Kind::kCompression:
      RETURN_IF_ERROR(CheckCompressionMethod(action.value, type));
      editor->Notice("SET COMPRESSION has no effect");
      break;
    case Kind::kClusterOn:
      RETURN_IF_ERROR(CheckHintedIndex(*table, action.value));
      editor->Notice("CLUSTER ON has no effect: rows are stored in the order of the primary key");
      break;
    case Kind::kUnlogged:
      editor->Notice("UNLOGGED has no effect: every table is replicated");
      break;
    case Kind::kResetParameters:
      RETURN_IF_ERROR(ResetPlacing(action.parameters, *editor, table));
      for (const syntax::StorageParameter& parameter : action.parameters) {
        RETURN_IF_ERROR(CheckResettable(parameter));
        ResetExpiry(parameter, table);
        if (parameter.name == kAuditParameter)
          RETURN_IF_ERROR(ChangeAudit(Table::Audit::kNone, table, editor));
        if (table->kind != Table::Kind::kView) continue;
        if (parameter.name == "security_barrier") table->view->security_barrier.reset();
        if (parameter.name == "security_invoker") table->view->security_invoker.reset();
        if (parameter.name == "check_option")
          table->view->check_option = ViewDefinition::CheckOption::kNone;
      }
      break;
    case Kind::kNothing:
      break;
  }
  return absl::OkStatus();
}

}  // namespace sql::define

#include "sql/engine/define/tables/audited_tables.h"

#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/features.h"
#include "sql/engine/define/errors.h"
#include "sql/engine/define/tables/partitions.h"
#include "sql/engine/types/error.h"

namespace sql::define {

absl::Status SetAudit(const std::vector<syntax::StorageParameter>& written, Table* table,
                      Editor* editor) {
  for (const syntax::StorageParameter& parameter : written) {
    if (parameter.name != kAuditParameter) continue;
    const std::string value = absl::AsciiStrToLower(parameter.value);
    if (value != "none" && value != "writes" && value != "all") {
      return SqlError({.sqlstate = sqlstate::kInvalidParameter,
                       .message = absl::StrCat("invalid value for enum option ",
                                               Quoted(kAuditParameter), ": ", parameter.value),
                       .detail = "Valid values are \"none\", \"writes\", and \"all\"."});
    }
    RETURN_IF_ERROR(ChangeAudit(value == "all"      ? Table::Audit::kAll
                                : value == "writes" ? Table::Audit::kWrites
                                                    : Table::Audit::kNone,
                                table, editor));
  }
  return absl::OkStatus();
}

absl::Status ChangeAudit(Table::Audit audit, Table* table, Editor* editor) {
  if (audit == table->audit) return absl::OkStatus();
  RETURN_IF_ERROR(editor->rights().RequireSuperuser("change the auditing of a table"));
  if (table->temporary()) return NotSupported("audit on a temporary table");
  if (table->partition) {
    return Error(sqlstate::kWrongObjectType, "cannot change audit of partition ",
                 Quoted(table->name), ": change it on the partitioned table");
  }
  editor->result().need.Add(runtime::feature::kAuditTrail);
  SpreadAudit(audit, table, editor);
  return absl::OkStatus();
}

absl::Status CheckAuditOfAttached(const Table& parent, const Table& table) {
  if (table.audit <= parent.audit) return absl::OkStatus();
  return Error(sqlstate::kWrongObjectType, "cannot attach table ", Quoted(table.name),
               ", because it is audited more than ", Quoted(parent.name));
}

void SpreadAudit(Table::Audit audit, Table* table, Editor* editor) {
  if (audit == table->audit) return;
  table->audit = audit;
  for (const Table* below : TreeOf(*editor, *table)) {
    if (below->id != table->id) editor->Edit(below->id)->audit = audit;
  }
}

}  // namespace sql::define

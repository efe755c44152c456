#include "sql/engine/define/placements/local_reads.h"

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/features.h"
#include "sql/engine/define/errors.h"
#include "sql/engine/define/placements/placements.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/format.h"

namespace sql::define {

absl::Status SetLocalReads(const std::vector<syntax::StorageParameter>& written, Table* table,
                           Editor* editor) {
  for (const syntax::StorageParameter& parameter : written) {
    if (parameter.name != kLocalReads) continue;
    const absl::StatusOr<Datum> on = FromText(kBooleanType, parameter.value, {});
    if (!on.ok()) {
      return SqlError(sqlstate::kInvalidParameter,
                      absl::StrCat("invalid value for boolean option ", Quoted(kLocalReads), ": ",
                                   parameter.value),
                      parameter.position);
    }
    if (table->interleave_in) {
      return Error(sqlstate::kWrongObjectType, "cannot set local_reads of interleaved table ",
                   Quoted(table->name), ": set it on ",
                   Quoted(editor->Find(*table->interleave_in)->name));
    }
    if (table->temporary()) return NotSupported("local_reads on a temporary table");
    if (on->boolean() != table->local_reads) RETURN_IF_ERROR(RequireRightToPlace(*editor));
    table->local_reads = on->boolean();
    // Below that level, the shard master gives no table local reads.
    table->bars_local_reads =
        !on->boolean() && editor->context().Allows(runtime::feature::kBarredLocalReads);
  }
  return absl::OkStatus();
}

}  // namespace sql::define

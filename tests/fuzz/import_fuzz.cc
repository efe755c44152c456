// Fuzzes `isochron import`. Any text must give an error, or a plan whose types read all its values.
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "cli/import/import_plan.h"
#include "cli/import/sheet.h"
#include "runtime/base/check.h"
#include "sql/engine/types/format.h"
#include "tests/fuzz/fuzz_target.h"

namespace cli {
namespace {

void TryImport(const std::string& text) {
  const absl::StatusOr<Sheet> sheet =
      LooksLikeJson(text) ? ReadJsonRows(text, {}, {}) : ReadDelimited(text, {});
  if (!sheet.ok()) return;
  const absl::StatusOr<ImportPlan> plan = PlanImport(*sheet, {}, {});
  if (!plan.ok()) return;
  size_t rows = 0;
  const absl::Status read = sheet->for_each_row([&](const SheetRow& row) {
    ++rows;
    CHECK(row.cells.size() == sheet->headings.size()) << "line " << row.line;
    for (const ImportColumn& column : plan->columns) {
      const std::optional<std::string> value = column.ValueIn(row);
      CHECK(!value || sql::FromText(column.base_type, *value, {}).ok())
          << column.type << " cannot hold " << *value;
    }
    return absl::OkStatus();
  });
  CHECK(read.ok() && rows == plan->rows) << read;
}

}  // namespace
}  // namespace cli

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(data, data + size);
  // TextFile passes on only UTF-8.
  if (sql::FromBinary(sql::kTextType, text).ok()) cli::TryImport(text);
  return 0;
}

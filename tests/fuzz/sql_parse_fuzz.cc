// Fuzzes the SQL parser. Any text must yield a syntax tree, or an error positioned within the text.
#include <cstddef>
#include <cstdint>
#include <string>

#include "runtime/base/check.h"
#include "sql/engine/syntax/parse.h"
#include "sql/engine/types/error.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(data, data + size);
  const auto statements = sql::syntax::Parse(text);
  if (!statements.ok()) {
    const sql::ErrorReport report = sql::ReportOf(statements.status());
    CHECK(report.sqlstate != sql::sqlstate::kInternalError) << report.message;
    CHECK(report.position <= static_cast<int>(size)) << report.position;
    return 0;
  }
  for (const sql::syntax::Statement& statement : *statements) {
    CHECK(text.compare(statement.position, statement.text.size(), statement.text) == 0);
  }
  return 0;
}

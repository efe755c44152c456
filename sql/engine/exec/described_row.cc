#include "sql/engine/exec/described_row.h"

#include <cstdint>

#include "absl/strings/string_view.h"
#include "runtime/base/status_macros.h"
#include "storage/coding.h"

namespace sql {
namespace {

constexpr absl::string_view kPrefixOfDescribedRows("\0", 1);

}  // namespace

LogicalMessage WrapDescribedRow(const DescribedRow& row) {
  LogicalMessage message{.prefix = std::string(kPrefixOfDescribedRows)};
  storage::AppendVarint(row.table.value(), &message.content);
  for (const std::string* text :
       {&row.publication, &row.event, &row.schema, &row.name, &row.values})
    storage::AppendBytes(*text, &message.content);
  for (const auto& [id, name] : row.columns) {
    storage::AppendVarint(id.value(), &message.content);
    storage::AppendBytes(name, &message.content);
  }
  return message;
}

absl::StatusOr<std::optional<DescribedRow>> UnwrapDescribedRow(const LogicalMessage& message) {
  if (message.prefix != kPrefixOfDescribedRows) return std::nullopt;
  storage::Decoder in(message.content);
  DescribedRow row{.table = TableId(in.TakeVarint())};
  for (std::string* text : {&row.publication, &row.event, &row.schema, &row.name, &row.values})
    *text = std::string(in.TakeBytes());
  while (!in.at_end() && !in.failed()) {
    const ColumnId id(static_cast<uint32_t>(in.TakeVarint()));
    row.columns.emplace_back(id, std::string(in.TakeBytes()));
  }
  RETURN_IF_ERROR(in.Finish("a described row of the change stream"));
  return row;
}

}  // namespace sql

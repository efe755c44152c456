// DescribedRow: a row that brings its own names to the change stream (CS-EVENT).
//
// No committed catalog shows which rows a table had when it left a publication. So the transaction
// then leaves the table's new rows in this form, if they pass that publication's row filter.
// Format: docs/formats.md, "Events".
#ifndef SQL_ENGINE_EXEC_DESCRIBED_ROW_H_
#define SQL_ENGINE_EXEC_DESCRIBED_ROW_H_

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/engine/exec/stream_events.h"

namespace sql {

// `event` starts with this if the row is still in its table. Such rows follow the removed ones.
inline constexpr char kNameOfPresentRows[] = "\xff";

struct DescribedRow {
  TableId table = {};
  std::string publication = {};
  std::string event = {};  // It orders the row among the events, and is equal for all publications.
  // The row is published under these names.
  std::string schema = {};
  std::string name = {};
  std::vector<std::pair<ColumnId, std::string>> columns = {};
  std::string values = {};  // The result of EncodePassingValues().
};

// The row is stored as a message with a prefix that no client can choose.
LogicalMessage WrapDescribedRow(const DescribedRow& row);
// Returns nullopt for a client's message.
absl::StatusOr<std::optional<DescribedRow>> UnwrapDescribedRow(const LogicalMessage& message);

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_DESCRIBED_ROW_H_

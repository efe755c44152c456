// The events of the change stream that no row's versions show (CS-EVENT): messages, and rows that
// one transaction inserts and deletes, which are called passing rows.
//
// An event is written as marks, which are deletions of keys that hold its bytes. So it commits and
// rolls back with its transaction, no ordinary read sees it, and it ends with the old versions.
// Format: docs/formats.md, "Events".
#ifndef SQL_ENGINE_EXEC_STREAM_EVENTS_H_
#define SQL_ENGINE_EXEC_STREAM_EVENTS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/base/time.h"
#include "sql/engine/catalog/objects/table.h"
#include "sql/engine/types/datum.h"
#include "storage/key_range.h"
#include "txn/kernel/transaction_id.h"

namespace sql {

// A call of pg_logical_emit_message().
struct LogicalMessage {
  bool transactional = true;
  std::string prefix = {};
  std::string content = {};
};

// A row that a transaction has written and then removed.
struct PassingRow {
  TableId table;
  // The key that the row had when it was removed.
  storage::Key key;
  // The transaction had freed the key before. Otherwise the row is new only if the key had no row.
  bool refilled = false;
  std::string values = {};  // The result of EncodePassingValues().
};

using StreamEvent = std::variant<LogicalMessage, PassingRow>;

// Values are kept as texts, because the transaction may go on to change the types of the columns.
std::string EncodePassingValues(const Table& table, const Row& row);
// Returns the text of each value that the row had, or nullopt for a null.
using PassingTexts = std::map<ColumnId, std::optional<std::string>>;
absl::StatusOr<PassingTexts> DecodePassingTexts(absl::string_view values,
                                                runtime::Timestamp committed);
// Returns a row of `table`, which is the definition at the commit. A value that the column's type
// no longer takes is null.
absl::StatusOr<Row> DecodePassingValues(const Table& table, absl::string_view values,
                                        runtime::Timestamp committed);

std::string EncodeEvent(const StreamEvent& event);
absl::StatusOr<StreamEvent> DecodeEvent(absl::string_view bytes);

// The range of the marks of a database's messages, or of the passing rows of a table and of those
// that are interleaved in it.
storage::KeyRange EventsOf(ObjectId owner);
// Passes the event's marks to `remove`. `number` rises within the transaction.
absl::Status WriteEvent(ObjectId owner, const txn::TransactionId& transaction, uint64_t number,
                        const StreamEvent& event,
                        absl::FunctionRef<absl::Status(storage::Key)> remove);

// What one mark holds. The pieces of an event, in their order, are the result of EncodeEvent().
struct EventPiece {
  std::string name;  // The names of a transaction's events sort in their order.
  int64_t number = 0;
  std::string bytes = {};
};
// Returns nullopt if the key is not the mark of an event.
absl::StatusOr<std::optional<EventPiece>> PieceOfMark(absl::string_view key);

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_STREAM_EVENTS_H_

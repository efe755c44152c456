// Prepared statements and portals: the named objects of a session, whether the extended protocol or
// SQL (PREPARE, DECLARE) made them. The session owns them and uses them on its loop.
#ifndef SQL_COMMANDS_CURSORS_PORTAL_H_
#define SQL_COMMANDS_CURSORS_PORTAL_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/commands/cursors/row_queue.h"
#include "sql/frame/bound_statement.h"
#include "sql/frame/query_run.h"
#include "sql/frame/results/result_sink.h"

namespace sql {

class PortalReader;  // Defined in portal_reader.h.

struct PreparedStatement {
  BoundStatement bound;  // The statement and its description, without parameter values.
  std::string text;
  int64_t prepared_at = 0;  // When the statement was prepared, as a timestamptz.
  bool from_sql = false;
  int64_t uses = 0;
  // The last catalog for which the description was found valid.
  std::weak_ptr<const Catalog> checked_with = {};
};
using PreparedStatements = std::map<std::string, std::shared_ptr<PreparedStatement>, std::less<>>;

// A bound statement of the extended protocol, or a cursor.
struct Portal {
  enum class State : uint8_t {
    kNew,
    kOpen,    // Its rows are in `read`, followed by those of `reader`.
    kAtEnd,   // All rows were fetched.
    kClosed,  // It cannot run again: it has failed, or it was a command without rows.
  };

  std::shared_ptr<const PreparedStatement> statement;
  BoundStatement bound = {};
  int64_t created_at = 0;  // The creation time, as a timestamptz.
  uint64_t savepoint = 0;  // TransactionBlock::last_savepoint() at creation.
  bool hold = false;       // The cursor was declared WITH HOLD.
  bool scroll = false;     // The cursor was declared SCROLL. `read` keeps all of its rows.
  bool committed = false;  // The cursor has outlived its transaction.

  State state = State::kNew;
  // Null until the portal starts, or until the transaction writes something that it must not see.
  std::shared_ptr<PortalReader> reader = {};
  bool has_more = false;  // `reader` has started, and has not reached the end.
  RowQueue read = {};
  int64_t position = 0;             // Rows count from 1. It may be just before or just after them.
  std::optional<Row> current = {};  // The row that FETCH 0 returns.
  std::string tag = {};             // The command tag of INSERT, UPDATE and DELETE.
};
using Portals = std::map<std::string, Portal, std::less<>>;

}  // namespace sql

#endif  // SQL_COMMANDS_CURSORS_PORTAL_H_

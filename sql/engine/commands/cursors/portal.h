// Portal: a statement with its parameters, as the protocol's Bind makes it, or a cursor. Its rows
// can be fetched in parts, while other statements run in between.
//
// Rows:        they are those of the time when the portal was made. Their enums and composite types
//              have the definitions of the time when they are fetched.
// Errors:      a portal that has failed cannot run again.
// Owner:       the session's Portals, on its loop.
#ifndef SQL_ENGINE_COMMANDS_CURSORS_PORTAL_H_
#define SQL_ENGINE_COMMANDS_CURSORS_PORTAL_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/tasks/task.h"
#include "sql/engine/commands/cursors/portal_reader.h"
#include "sql/engine/commands/cursors/prepared_statements.h"
#include "sql/engine/commands/cursors/row_queue.h"
#include "sql/engine/frame/frame.h"

namespace sql {

class Portal {
 public:
  // Makes a portal of the protocol.
  Portal(const Frame& frame, std::shared_ptr<const PreparedStatement> statement, Row parameters,
         int64_t created_at);
  struct Options {
    bool hold = false;
    bool scroll = false;
    bool pinned = false;  // A loop reads it. It survives a COMMIT, and only the loop can close it.
  };
  // Makes a cursor and opens it. If no transaction is going to last, it reads all rows at once.
  static runtime::Task<absl::StatusOr<Portal>> Open(Frame* frame, BoundStatement query,
                                                    Options options);

  const std::shared_ptr<const PreparedStatement>& statement() const { return statement_; }
  // The statement with its parameters. It does not change once the portal has run.
  std::shared_ptr<const BoundStatement> bound() const { return bound_; }
  // Unlike that of the statement, it never changes.
  const StatementDescriptionPtr& description() const { return bound_->described; }
  int64_t created_at() const { return created_at_; }  // As a timestamptz.
  // Changes created_at(), unless the portal has run.
  void DateIfNew(int64_t now) {
    if (state_ == State::kNew) created_at_ = now;
  }
  bool hold() const { return hold_; }
  bool scroll() const { return scroll_; }
  // Fails with 55000 if the portal cannot run again.
  absl::Status CheckRunnable(absl::string_view name) const;
  // Whether it has rows that can be fetched in parts.
  bool has_rows() const {
    return (is_cursor_ || bound_->IsQuery()) && description()->columns.has_value();
  }

  // Implements WHERE CURRENT OF. `name` is that of the cursor.
  CursorRow CurrentRow(const std::string& name);

  // Implements Session::Execute(). Await it at once. The statement may end the transaction and
  // destroy the portal, so the caller must hold bound().
  runtime::Task<absl::Status> Execute(Frame* frame, uint64_t rows_max, bool last, bool* suspended,
                                      ResultSink* sink);
  // Implements FETCH, or with a null `sink` MOVE. Returns the count for the command tag.
  runtime::Task<absl::StatusOr<uint64_t>> Fetch(Frame* frame, const syntax::Fetch* fetch,
                                                ResultSink* sink);

 private:
  friend class Portals;
  class Filler;
  class Output;

  enum class State : uint8_t {
    kNew,
    kOpen,    // Its rows are in `read_`, followed by those of `reader_`.
    kAtEnd,   // All rows were fetched.
    kClosed,  // It cannot run again: it has failed, or it was a command without rows.
  };

  runtime::Task<absl::Status> ExecuteInParts(Frame* frame, uint64_t rows_max, bool last,
                                             bool* suspended, ResultSink* sink);
  PortalReader& reader();
  runtime::Task<absl::Status> Start(Frame* frame, PortalReader::Extent extent);
  // Appends a batch to `read_`, or clears `has_more_`. `rows_wanted` is 0 for all rows.
  runtime::Task<absl::Status> ReadBatch(Frame* frame, uint64_t rows_wanted);
  runtime::Task<absl::Status> RunStep(Frame* frame, BlockStep step);
  // Returns the position that FETCH is to reach, which may be outside the rows.
  int64_t TargetOf(const syntax::Fetch& fetch) const;
  // These move a forward-only and a scrollable portal. A null `output` discards the rows.
  runtime::Task<absl::StatusOr<uint64_t>> Advance(Frame* frame, const syntax::Fetch* fetch,
                                                  Output* output);
  runtime::Task<absl::StatusOr<uint64_t>> Scroll(Frame* frame, const syntax::Fetch* fetch,
                                                 Output* output);
  // Passes up to `rows_max` rows of a forward-only portal, and returns their number.
  runtime::Task<absl::StatusOr<uint64_t>> PassRows(Frame* frame, uint64_t rows_max, Output* output);

  std::shared_ptr<const PreparedStatement> statement_;
  std::shared_ptr<BoundStatement> bound_;
  int64_t created_at_;
  // TransactionBlock::last_savepoint() at creation, or its number among the cursors of an attempt.
  uint64_t savepoint_;
  bool is_cursor_ = false;
  bool pinned_ = false;
  bool running_ = false;    // Its query is running, and may have called a routine.
  bool hold_ = false;       // The cursor was declared WITH HOLD.
  bool scroll_ = false;     // The cursor was declared SCROLL. `read_` keeps all of its rows.
  bool committed_ = false;  // The cursor has outlived its transaction.

  State state_ = State::kNew;
  // Null until the portal starts, or until the transaction writes something that it must not see.
  std::unique_ptr<PortalReader> reader_;
  bool has_more_ = false;  // `reader_` has started, and has not reached the end.
  RowQueue read_;
  int64_t position_ = 0;        // Rows count from 1. It may be just before or just after them.
  std::optional<Row> current_;  // The row that FETCH 0 returns.
  std::string tag_;             // The command tag of INSERT, UPDATE and DELETE.
};

}  // namespace sql

#endif  // SQL_ENGINE_COMMANDS_CURSORS_PORTAL_H_

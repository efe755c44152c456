// PreparedStatements: a session's prepared statements, whether the extended protocol or PREPARE
// made them. The unnamed statement has the empty name.
//
// A statement keeps the parameter types and result columns that it was described with. Those types
// may be altered meanwhile, and parameters are read with their present definitions.
//
// Concurrency: the session's loop.
#ifndef SQL_ENGINE_COMMANDS_CURSORS_PREPARED_STATEMENTS_H_
#define SQL_ENGINE_COMMANDS_CURSORS_PREPARED_STATEMENTS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/frame/shared/recent_entries.h"

namespace sql {

struct PreparedStatement {
  BoundStatement bound;  // The statement and its description, without parameter values.
  std::string text;
  int64_t prepared_at = 0;  // When the statement was prepared, as a timestamptz.
  bool from_sql = false;
  int64_t uses = 0;
  // The last catalog for which the description was found valid.
  std::weak_ptr<const Catalog> checked_with = {};
  uint64_t stamp = 0;                       // The session's stamp at that time (frame/validity.h).
  std::shared_ptr<const void> memory = {};  // See PreparedStatements::Count().
  // How much of `text` the session views may show. Its first run works that out.
  mutable std::optional<size_t> shown_bytes = {};
};
using PreparedPtr = std::shared_ptr<PreparedStatement>;

// Describes `bound` and fixes its parameter types and result columns for later runs.
runtime::Task<absl::StatusOr<PreparedPtr>> MakePrepared(Frame* frame, BoundStatement bound,
                                                        std::string text);

// Brings the description up to date, before the client gets it or sends parameters for it. Fails
// with 0A000 if the result columns of a query have changed. Running the query checks that again.
runtime::Task<absl::Status> RevalidatePrepared(Frame* frame, PreparedPtr statement);
// If this is true, RevalidatePrepared() would do nothing.
bool IsStillValid(const Frame& frame, const PreparedStatement& statement);

class PreparedStatements {
 public:
  using ByName = std::map<std::string, PreparedPtr, std::less<>>;
  const ByName& all() const { return statements_; }

  // Fails with 26000 if the statement does not exist.
  absl::StatusOr<PreparedPtr> Find(absl::string_view name) const;
  // Returns null in that case. The result is valid until a statement is added or closed.
  const PreparedStatement* Peek(absl::string_view name) const;
  // Fails with 42P05 if the statement exists.
  absl::Status CheckNameFree(absl::string_view name) const;

  // Implements the protocol's Parse. `read` is the result of parsing `text`.
  runtime::Task<absl::Status> Prepare(Frame* frame, std::string name, std::string text,
                                      const ClientText* read, std::vector<Type> types);
  void Add(const std::string& name, PreparedPtr statement) {
    statements_[name] = std::move(statement);
  }
  // Counts a statement against the node's memory while it exists, once the counted ones of the
  // session take 16 MiB. It is for those that a routine prepares, which may do so in a loop.
  absl::Status Count(const Frame& frame, PreparedStatement* statement);
  void Close(const std::string& name);
  void CloseAll() {
    statements_.clear();
    recent_.Forget();
  }

 private:
  const ByName::value_type* FindEntry(absl::string_view name) const;

  ByName statements_;
  mutable RecentEntries<const ByName, 256> recent_;
  std::shared_ptr<MemoryBudget> memory_;  // Made by the first Count().
};

}  // namespace sql

#endif  // SQL_ENGINE_COMMANDS_CURSORS_PREPARED_STATEMENTS_H_

// Portals: a session's portals and cursors by name, and what its transaction does to them. The
// unnamed portal has the empty name.
//
// A cursor that is opened inside a step, as by a function, belongs to the attempt of the
// transaction (SqlTransaction::cursors()). It is lost with the attempt, and a replay opens it
// again. Each FETCH or CLOSE of it is a step too, so the replay also brings it to the same row.
//
// Concurrency: the session's loop.
#ifndef SQL_ENGINE_COMMANDS_CURSORS_PORTALS_H_
#define SQL_ENGINE_COMMANDS_CURSORS_PORTALS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/base/recycled.h"
#include "runtime/tasks/task.h"
#include "sql/engine/commands/cursors/portal.h"
#include "sql/engine/frame/frame.h"

namespace sql {

class Portals {
 public:
  // Finds a portal that belongs to the session. Fails with 34000 if it does not exist.
  absl::StatusOr<Portal*> Find(absl::string_view name);
  // This and all other methods with a frame see the cursors of its transaction too.
  absl::StatusOr<Portal*> Find(const Frame& frame, absl::string_view name);
  void ForEach(const Frame& frame,
               absl::FunctionRef<void(const std::string&, const Portal&)> visit) const;
  // Fails with 42P03 if the portal exists. The unnamed one is simply replaced.
  absl::Status CheckNameFree(const Frame& frame, absl::string_view name) const;
  // Returns a free name of the form "<unnamed portal 1>".
  std::string NewName(const Frame& frame) const;
  // Whether an open portal has yet to read from the table.
  // With `as_partition`, it also counts if one has opened the table as a partition.
  bool IsReading(const Frame& frame, TableId table, bool as_partition) const;

  void Add(std::string name, Portal&& portal) {
    portals_.insert_or_assign(std::move(name), std::move(portal));
  }
  void Close(const std::string& name) { portals_.erase(name); }
  void CloseAll() { portals_.clear(); }

  // --- Cursors ---

  // The name must be free.
  runtime::Task<absl::Status> Open(Frame* frame, std::string name, BoundStatement query,
                                   Portal::Options options);
  // Implements FETCH and MOVE, with the command tag. `statement` is the client's, or null.
  runtime::Task<absl::Status> Fetch(Frame* frame, syntax::Fetch fetch,
                                    const BoundStatement* statement, ResultSink* sink);
  // Implements CLOSE, and with an empty name CLOSE ALL.
  runtime::Task<absl::Status> CloseCursor(Frame* frame, std::string name);
  void ClosePinned(const Frame& frame, const std::string& name);
  // Reads the remaining rows of the running loops, so that these survive a ROLLBACK in their body.
  runtime::Task<absl::Status> KeepPinned(Frame* frame);

  // --- The events of the transaction (see CommandRunner) ---

  void HideWrites(Frame* frame);
  runtime::Task<absl::Status> KeepHeldCursors(Frame* frame);
  void MarkCommitted();
  void CloseUncommitted();
  void CloseSince(uint64_t savepoint);

 private:
  using ByName = std::map<std::string, Portal, std::less<>,
                          runtime::RecyclingAllocator<std::pair<const std::string, Portal>>>;
  struct OfAttempt;

  // Returns null if the frame's transaction or block has never had a cursor of its own.
  static OfAttempt* CursorsOfAttempt(const Frame& frame);
  // Whether an action on the cursor must run as a step, because an attempt may own it.
  bool NeedsStep(const Frame& frame, const std::string& name) const;
  // Announces that a statement moves or closes a portal.
  absl::Status NoteUse(const Frame& frame, const std::string& name) const;
  // Returns the readers that must not see the next write, and do not hide writes yet.
  static std::vector<PortalReader*> ExposedReaders(ByName* portals);

  ByName portals_;
};

}  // namespace sql

#endif  // SQL_ENGINE_COMMANDS_CURSORS_PORTALS_H_

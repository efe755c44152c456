// Portals: a session's portals and cursors by name, and what its transaction does to them. The
// unnamed portal has the empty name.
//
// Concurrency: the session's loop.
#ifndef SQL_COMMANDS_CURSORS_PORTALS_H_
#define SQL_COMMANDS_CURSORS_PORTALS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/task.h"
#include "sql/commands/cursors/portal.h"
#include "sql/frame/frame.h"

namespace sql {

class Portals {
 public:
  using ByName = std::map<std::string, Portal, std::less<>>;
  const ByName& all() const { return portals_; }

  // Fails with 34000 if the portal does not exist.
  absl::StatusOr<Portal*> Find(absl::string_view name);
  // Fails with 42P03 if the portal exists. The unnamed one is simply replaced.
  absl::Status CheckNameFree(absl::string_view name) const;
  // Whether an open portal has yet to read from the table.
  bool IsReading(TableId table) const;

  void Add(std::string name, Portal portal) {
    portals_.insert_or_assign(std::move(name), std::move(portal));
  }
  void Close(const std::string& name) { portals_.erase(name); }
  void CloseAll() { portals_.clear(); }

  // --- The events of the transaction (see CommandRunner) ---

  void HideWrites(Frame* frame);
  runtime::Task<absl::Status> KeepHeldCursors(Frame* frame);
  void MarkCommitted();
  void CloseUncommitted();
  void CloseSince(uint64_t savepoint);

 private:
  ByName portals_;
};

}  // namespace sql

#endif  // SQL_COMMANDS_CURSORS_PORTALS_H_

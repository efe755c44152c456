// ChangeReader: reads the committed transactions of a database in the order of their timestamps.
//
// It reads a window of time from all shards, and sorts it. The transactions depend only on the
// stored versions, and not on the node, the windows or the shards (CS-WINDOW, CS-SCHEMA).
//
// Owner:       a ChangeStream. The frame must outlive it.
// Concurrency: the session's loop; one call at a time.
#ifndef SQL_SERVICES_CHANGES_CHANGE_READER_H_
#define SQL_SERVICES_CHANGES_CHANGE_READER_H_

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/frame.h"
#include "sql/services/changes/change_sorter.h"
#include "sql/services/changes/event_collector.h"

namespace sql::changes {

struct CommittedTransaction {
  runtime::Timestamp timestamp;
  std::vector<const PublishedTable*> truncated = {};  // They are emptied before any row changes.
  size_t changes = 0;                                 // Messages count too.
  // The first changes are messages that have the same timestamp, but belong to no transaction.
  size_t lone_messages = 0;
};

class ChangeReader {
 public:
  // No `publications` means all tables. The first window starts behind `after`.
  ChangeReader(Frame* frame, std::vector<std::string> publications, runtime::Timestamp after)
      : frame_(*frame), publications_(std::move(publications)), end_(after) {}

  // Adds the messages of pg_logical_emit_message() to the changes.
  void ReadMessages() { reads_messages_ = true; }
  // Reads the next window, which ends at `through` or earlier. The last one must be used up.
  runtime::Task<absl::Status> ReadWindow(runtime::Timestamp through);
  runtime::Timestamp end() const { return end_; }

  // Returns the window's next transaction, or nullopt at its end.
  absl::StatusOr<std::optional<CommittedTransaction>> Next();
  // Moves out a change of the transaction that Next() has returned last.
  absl::StatusOr<RowChange> Take(const CommittedTransaction& transaction, size_t index);

 private:
  using TablesPtr = std::shared_ptr<const PublishedTables>;

  runtime::Task<absl::Status> TryWindow(runtime::Timestamp through);
  // Fills `eras_`. Returns an earlier end for the window if the catalog has changed too often.
  runtime::Task<absl::StatusOr<runtime::Timestamp>> ReadCatalogs(runtime::Timestamp through);
  // Finds the tables that the commit of a catalog version has created, truncated or rewritten.
  runtime::Task<absl::Status> CompareCatalogs(runtime::Timestamp committed);
  runtime::Task<absl::Status> ReadRows(runtime::Timestamp through);
  runtime::Task<absl::Status> ReadVersions(std::vector<storage::KeyRange> ranges,
                                           runtime::Timestamp through);
  absl::Status Add(const storage::KeyVersion& version);
  absl::Status CheckPublicationsExist(const Catalog& catalog) const;
  const TablesPtr& TablesAt(runtime::Timestamp timestamp) const;

  Frame& frame_;
  const std::vector<std::string> publications_;
  bool reads_messages_ = false;
  runtime::Timestamp end_;
  std::unique_ptr<txn::ReadOnly> hold_;  // Keeps the versions of a stream without a slot (TX-HOLD).
  // The published tables at the window's start, and from each later version of the catalog on
  // that may change them.
  std::map<runtime::Timestamp, TablesPtr> eras_;
  std::map<runtime::Timestamp, std::set<TableId>> truncated_;
  std::set<std::pair<runtime::Timestamp, TableId>> rewritten_;
  std::optional<ChangeSorter> changes_;
  std::optional<EventCollector> events_;  // Set while a window is read.
};

}  // namespace sql::changes

#endif  // SQL_SERVICES_CHANGES_CHANGE_READER_H_

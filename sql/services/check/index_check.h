// IndexCheck: compares a secondary index with the entries that a build of it would write now, and
// tests its unique or exclusion constraint.
//
// Concurrency: the loop of the catalog, and one call at a time.
#ifndef SQL_SERVICES_CHECK_INDEX_CHECK_H_
#define SQL_SERVICES_CHECK_INDEX_CHECK_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/expression/vectors/grown_leaves.h"
#include "sql/services/check/constraint_check.h"

namespace sql::check {

// Returns a problem of the index, with REINDEX as its remedy.
Problem OfIndex(const Table& table, const Index& index, std::string key, std::string problem);

class IndexCheck {
 public:
  // Both arguments outlive this object.
  IndexCheck(const Subject* subject, const Index* index);

  // Call it first.
  absl::Status Bind();
  const IndexCodec& codec() const { return codec_; }

  // Looks up the entries of rows, which must be readable. Returns how many are right.
  runtime::Task<absl::StatusOr<uint64_t>> FindEntries(const std::vector<txn::ScannedRow>* rows);
  // Removes the keys of the index that belong to no row.
  void KeepEntries(std::vector<txn::ScannedRow>* page) const;
  // Looks up the rows of entries, and reports the entries that those rows should not have.
  runtime::Task<absl::Status> FindRows(const std::vector<txn::ScannedRow>* entries);

 private:
  struct Expected {
    const txn::ScannedRow* row;
    RowJob::Entry entry;
  };

  // Corrects the entries of a vector index that have moved, and adds their addresses (SC-VECTORS).
  runtime::Task<absl::Status> FollowMoves(std::vector<Expected>* expected);
  // Compares the entries with the stored ones, and keeps those that are right.
  runtime::Task<absl::Status> Compare(std::vector<Expected>* expected);
  runtime::Task<absl::Status> ReportOtherValue(const Expected* expected, StoredRow stored);
  runtime::Task<absl::Status> FindDuplicates(const std::vector<Expected>* present);
  runtime::Task<absl::Status> FindInPeers(const std::vector<Expected>* present);
  runtime::Task<absl::Status> FindExclusions(const std::vector<Expected>* present);
  // Returns the problem of a stored entry, or nullopt if its row should have that key.
  runtime::Task<absl::StatusOr<std::optional<std::string>>> Judge(const txn::Key* entry,
                                                                  txn::Key row_key,
                                                                  std::optional<std::string> row);
  bool MeansTheSame(const StoredRow& stored, const StoredRow& expected) const;
  absl::StatusOr<txn::Key> RowKeyOf(const txn::Key& key, const std::string& value) const;
  std::string DescribeEntry(const txn::Key& key, const std::string& value) const;
  Problem OfRow(const txn::ScannedRow& row, std::string problem) const;
  void ReportConflict(const txn::ScannedRow& row, const txn::Key& key, const std::string& value);

  const Subject& subject_;
  const Table& table_;
  const Index& index_;
  const IndexCodec codec_;
  const TableRows rows_;
  std::vector<size_t> all_columns_;
  std::unique_ptr<RowJob> build_;
  GrownLeavesPtr grown_;
  txn::Key last_missing_;  // A row may lack many entries, and is reported once.
};

}  // namespace sql::check

#endif  // SQL_SERVICES_CHECK_INDEX_CHECK_H_

// TrueVersions: every version of every row, from the clients' writes and the commit timestamps. It
// tells when the answer to a read was true, without asking the code that gave the answer.
//
// Concurrency: one thread.
#ifndef WORKLOAD_KEYS_ANSWERS_TRUE_VERSIONS_H_
#define WORKLOAD_KEYS_ANSWERS_TRUE_VERSIONS_H_

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "runtime/base/time.h"
#include "storage/key_range.h"
#include "storage/store/scans/version_scan.h"
#include "txn/kernel/rows.h"

namespace workload {

// The last write of each key in a transaction. Nullopt is a deletion.
using Writes = std::map<storage::Key, std::optional<std::string>>;

// What a read has said of a range: it has these rows, and no others.
struct Answer {
  storage::KeyRange range;
  std::vector<txn::ScannedRow> rows = {};  // Sorted.
  bool only_existence = false;             // The values of the rows say nothing.
  // The sorted keys of which it says nothing, because the reader has written them.
  std::vector<storage::Key> own = {};
  txn::ColumnMask columns = txn::kAllColumns;  // It says nothing of the others.
  bool filtered = false;                       // It has only the rows that pass the filter.
};

// The columns of a value are its fields between slashes.
inline txn::ColumnMask MaskOf(int column) { return txn::ColumnMask{2} << column; }
// The filter of a scan drops about a third of the rows, by their first column.
bool PassesFilter(absl::string_view value);

// The timestamps from `from` up to, but without, `until`.
struct Period {
  runtime::Timestamp from;
  runtime::Timestamp until;
};
using Periods = std::vector<Period>;  // Sorted and disjoint.

class TrueVersions {
 public:
  using Writer = size_t;
  static constexpr Writer kNobody = ~Writer{0};

  // Commits must be added in the order of their timestamps.
  void Add(Writer writer, runtime::Timestamp committed, const Writes& writes);

  // Keeps the part of `periods` in which `answer` was true, if the versions of `reader` are left
  // out. Returns the key at which nothing was left, if there is one.
  std::optional<storage::Key> Narrow(const Answer& answer, Writer reader, Periods* periods) const;

  // Returns the versions in (after, through] with the rows that they replaced: by key, and then
  // newest first.
  std::vector<storage::KeyVersion> Between(const storage::KeyRange& range, runtime::Timestamp after,
                                           runtime::Timestamp through) const;

 private:
  struct Version {
    runtime::Timestamp timestamp;
    std::optional<std::string> value;
    Writer writer;
  };
  using Versions = std::vector<Version>;  // Oldest first. The first is a deletion at Min().

  // Keeps the periods in which the row had `value`, or was absent if that is null.
  static Periods WhenIs(const Versions& versions, const std::string* value, const Answer& answer,
                        Writer reader, const Periods& periods);

  std::map<storage::Key, Versions> rows_;
};

}  // namespace workload

#endif  // WORKLOAD_KEYS_ANSWERS_TRUE_VERSIONS_H_

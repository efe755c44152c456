// ScanHints: what the steps above a scan know about the rows that they will use. The shards drop
// other rows early. A hint never changes a result, so any step may ignore it.
#ifndef SQL_ENGINE_EXEC_SCAN_SCAN_HINTS_H_
#define SQL_ENGINE_EXEC_SCAN_SCAN_HINTS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/exec/spill/sort_rows.h"
#include "sql/engine/types/datum.h"

namespace sql {

// A Bloom filter of the values that a hash join has for one of its keys. It takes two bytes per
// value, and lets about one other value in a hundred pass.
struct JoinFilter {
  // Returns an empty filter with room for `values`, or nullopt if the type or size is unsuitable.
  static std::optional<JoinFilter> Make(size_t slot, const Type& type, size_t values);
  void Add(const Datum& value);
  // Returns false only if no equal value was added.
  bool MayContain(const Datum& value) const;
  bool MayContainInteger(int64_t value) const;
  // Whether no scan drops a row with this value, not even with the rest of its block.
  bool KeepsAllRowsWith(const Datum& value) const;

  size_t slot = 0;  // The column to test.
  Type type;
  std::vector<uint64_t> words = {};
  // No integer that was added lies outside these.
  int64_t min = INT64_MIN;
  int64_t max = INT64_MAX;
};

// Only the first `count` rows in this order are used. Of equal rows, the earlier comes first.
struct TopRows {
  std::vector<SortColumn> order;
  size_t count = 0;
};

struct ScanHints {
  std::vector<JoinFilter> joins = {};
  std::optional<TopRows> top = {};

  // Returns all mentions of columns, so that the caller can renumber them.
  std::vector<size_t*> Slots();
  // The bounds of the join filters need level 3. Without them, the filters let more blocks pass.
  std::string ToBytes(bool with_bounds) const;
  // Fails with DATA_LOSS unless the bytes are hints for rows of `width` columns.
  static absl::StatusOr<ScanHints> Read(absl::string_view bytes, size_t width);
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_SCAN_SCAN_HINTS_H_

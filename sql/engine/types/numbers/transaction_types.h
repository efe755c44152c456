// The values of pg_snapshot and txid_snapshot, which a Datum holds as their text. The source file
// also has the records of xid, cid and tid (type_record.h).
#ifndef SQL_ENGINE_TYPES_NUMBERS_TRANSACTION_TYPES_H_
#define SQL_ENGINE_TYPES_NUMBERS_TRANSACTION_TYPES_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace sql {

// Says which transactions had ended at some time: those below `xmax` that are not in `open`.
struct IdSnapshot {
  uint64_t xmin = 0;
  uint64_t xmax = 0;
  std::vector<uint64_t> open = {};  // Ascending, from `xmin` on and below `xmax`.

  static absl::StatusOr<IdSnapshot> Parse(absl::string_view text);
  // Returns a text such as 10:20:10,14.
  std::string ToText() const;
};

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_NUMBERS_TRANSACTION_TYPES_H_

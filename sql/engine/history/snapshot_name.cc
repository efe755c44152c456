#include "sql/engine/history/snapshot_name.h"

#include <cstdint>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "sql/engine/types/error.h"

namespace sql {

std::string SnapshotName(runtime::Timestamp timestamp) {
  const auto bits = static_cast<uint64_t>(timestamp.nanoseconds());
  return absl::StrFormat("%08X-%08X-1", bits >> 32, bits & UINT32_MAX);
}

absl::StatusOr<runtime::Timestamp> ParseSnapshotName(const std::string& name) {
  const std::string digits = absl::StrReplaceAll(name.substr(0, name.rfind('-')), {{"-", ""}});
  int64_t nanoseconds = 0;
  if (absl::SimpleHexAtoi(digits, &nanoseconds) &&
      SnapshotName(runtime::Timestamp(nanoseconds)) == name) {
    return runtime::Timestamp(nanoseconds);
  }
  return SqlError(sqlstate::kInvalidParameter,
                  absl::StrCat("invalid snapshot identifier: \"", name, "\""));
}

}  // namespace sql

#include "runtime/levels/release.h"

#include <iterator>

#include "absl/strings/str_cat.h"

namespace runtime {
namespace {

// The release that introduced each level, from level 1 on.
constexpr const char* kReleaseOfLevel[] = {"0.1.0", "0.2.0", "0.3.0", "0.4.0"};
static_assert(std::size(kReleaseOfLevel) == NumberOf(kNewestLevel));

}  // namespace

std::string ReleaseOf(Level level) {
  return level <= kNewestLevel ? kReleaseOfLevel[NumberOf(level) - 1] : "";
}

std::string DescribeLevel(Level level) {
  const std::string release = ReleaseOf(level);
  if (release.empty()) return absl::StrCat("level ", NumberOf(level));
  return absl::StrCat("level ", NumberOf(level), " (release ", release, ")");
}

absl::Status LevelTooLow(Level needed, absl::string_view what) {
  return absl::FailedPreconditionError(
      absl::StrCat(what, " needs ", DescribeLevel(needed), ": run isochron finalize"));
}

absl::Status Release::CheckReads(Level level, absl::string_view what) const {
  if (Reads(level)) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      what, " is at ", DescribeLevel(level), ", which release ", number, " cannot read: ",
      level > newest ? "install a later release"
                     : "first run isochron finalize with an earlier release"));
}

Release ThisRelease() { return {ReleaseNumber(), kOldestLevel, kNewestLevel}; }

}  // namespace runtime

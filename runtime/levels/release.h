// Releases, and the levels of formats that they can read.
//
// A level names all formats on disk and on the wire that a release introduced. A cluster is at one
// level, and writes nothing of a higher one (cluster_level.h). A release reads a range of levels,
// so it can run in any cluster whose level is in that range. See docs/formats.md.
//
// The first format change after a release adds a level: here, and in the list in release.cc.
// Further changes before the next release share that level.
#ifndef RUNTIME_LEVELS_RELEASE_H_
#define RUNTIME_LEVELS_RELEASE_H_

#include <algorithm>
#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace runtime {

enum class Level : uint32_t {  // NOLINT(performance-enum-size): peers may name any later level.
  k1 = 1,                      // Release 0.1.0.
  k2 = 2,                      // Release 0.2.0.
  k3 = 3,                      // Release 0.3.0.
  k4 = 4,                      // Release 0.4.0.
};

// The levels that this build reads.
inline constexpr Level kOldestLevel = Level::k1;
inline constexpr Level kNewestLevel = Level::k4;

constexpr uint32_t NumberOf(Level level) { return static_cast<uint32_t>(level); }
// Converts a number from a file or a message. Release 0.1.0 leaves it out, so 0 means level 1.
// NOLINTNEXTLINE(clang-analyzer-optin.core.EnumCastOutOfRange): a later level has no name here.
constexpr Level LevelOf(uint32_t number) { return std::max(Level{number}, Level::k1); }

// The release that introduced `level`, or "" if it is later than this build.
std::string ReleaseOf(Level level);
// Returns "level 2 (release 0.2.0)", or "level 9" if the release is unknown.
std::string DescribeLevel(Level level);
// FAILED_PRECONDITION: "CREATE TRIGGER needs level 2 (release 0.2.0): run isochron finalize".
absl::Status LevelTooLow(Level needed, absl::string_view what);

// What a node runs. The default is release 0.1.0, which says nothing about itself.
struct Release {
  std::string number = "0.1.0";
  Level oldest = Level::k1;
  Level newest = Level::k1;

  bool Reads(Level level) const { return oldest <= level && level <= newest; }
  // FAILED_PRECONDITION unless Reads(level). The sentence says that `what` is at `level`.
  absl::Status CheckReads(Level level, absl::string_view what) const;

  friend bool operator==(const Release&, const Release&) = default;
};

// This build's number, such as "0.2.0". It is the VERSION in the top CMakeLists.txt.
const char* ReleaseNumber();
Release ThisRelease();

}  // namespace runtime

#endif  // RUNTIME_LEVELS_RELEASE_H_

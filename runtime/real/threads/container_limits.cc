#include "runtime/real/threads/container_limits.h"

#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace real {
namespace {

std::vector<std::string> LinesOfFile(const std::string& path) {
  std::vector<std::string> lines;
  std::ifstream file(path);
  for (std::string line; std::getline(file, line);) lines.push_back(line);
  return lines;
}

std::string FirstLineOfFile(const std::string& path) {
  const std::vector<std::string> lines = LinesOfFile(path);
  return lines.empty() ? "" : lines.front();
}

// The kernel shows the lack of a limit as "max", as -1, or as a number near 2^63.
std::optional<uint64_t> ParseLimit(absl::string_view text) {
  uint64_t number = 0;
  if (!absl::SimpleAtoi(text, &number) || number == 0 || number >= uint64_t{1} << 62) return {};
  return number;
}

void Tighten(std::optional<uint64_t> found, std::optional<uint64_t>* limit) {
  if (found) *limit = std::min(*found, limit->value_or(*found));
}

std::optional<uint64_t> MillicoresOfQuota(absl::string_view quota, absl::string_view period) {
  const std::optional<uint64_t> time = ParseLimit(quota);
  const std::optional<uint64_t> per = ParseLimit(period);
  if (!time || !per) return {};
  return (1000 * *time + *per - 1) / *per;
}

// A group has only the files of its version and its controllers.
void ReadGroup(const std::string& folder, ContainerLimits* limits) {
  const auto read = [&folder](const char* name) { return FirstLineOfFile(folder + "/" + name); };
  const std::vector<std::string> cpu = absl::StrSplit(read("cpu.max"), ' ');
  if (cpu.size() == 2) Tighten(MillicoresOfQuota(cpu[0], cpu[1]), &limits->millicores);
  Tighten(MillicoresOfQuota(read("cpu.cfs_quota_us"), read("cpu.cfs_period_us")),
          &limits->millicores);
  for (const char* const name : {"memory.max", "memory.high", "memory.limit_in_bytes"}) {
    Tighten(ParseLimit(read(name)), &limits->memory_bytes);
  }
  // Version 1 also tells the limit of the groups that a container cannot see.
  for (const std::string& line : LinesOfFile(folder + "/memory.stat")) {
    absl::string_view rest = line;
    if (!absl::ConsumePrefix(&rest, "hierarchical_memory_limit ")) continue;
    Tighten(ParseLimit(rest), &limits->memory_bytes);
  }
}

// A mounted hierarchy of groups, or a part of one.
struct GroupMount {
  std::string group;  // The group that appears at `folder`.
  std::string folder;
  bool version_2 = false;
  std::vector<std::string> options;  // In version 1 they include the controllers.
};

// Reads a line of mountinfo: ID PARENT DEVICE ROOT FOLDER OPTIONS... - TYPE SOURCE OPTIONS
std::optional<GroupMount> ParseGroupMount(const std::string& line) {
  const std::vector<std::string> words = absl::StrSplit(line, ' ');
  const auto dash = std::ranges::find(words, "-");
  if (dash - words.begin() < 5 || words.end() - dash < 4) return {};
  if (dash[1] != "cgroup" && dash[1] != "cgroup2") return {};
  GroupMount mount;
  mount.version_2 = dash[1] == "cgroup2";
  mount.options = absl::StrSplit(dash[3], ',');
  if (!absl::CUnescape(words[3], &mount.group) || !absl::CUnescape(words[4], &mount.folder)) {
    return {};
  }
  return mount;
}

// Returns this process's group relative to the mount, as "/a/b". It is "" for the mounted group.
// `memberships` has lines of the form NUMBER:CONTROLLERS:GROUP.
std::optional<std::string> OwnGroupIn(const GroupMount& mount,
                                      const std::vector<std::string>& memberships) {
  for (const std::string& line : memberships) {
    const std::vector<std::string> parts = absl::StrSplit(line, absl::MaxSplits(':', 2));
    if (parts.size() != 3) continue;
    const std::string controller = parts[1].substr(0, parts[1].find(','));
    if (mount.version_2 ? !controller.empty()
                        : std::ranges::count(mount.options, controller) == 0) {
      continue;
    }
    const std::string own = absl::StrCat(absl::StripSuffix(parts[2], "/"), "/");
    const std::string mounted = absl::StrCat(absl::StripSuffix(mount.group, "/"), "/");
    // A container may see its own group mounted under a name from another namespace.
    if (!absl::StartsWith(own, mounted) || absl::StrContains(own, "/../")) return "";
    return own.substr(mounted.size() - 1, own.size() - mounted.size());
  }
  return {};
}

}  // namespace

ContainerLimits ReadContainerLimits(const std::string& root) {
  ContainerLimits limits;
  const std::vector<std::string> memberships = LinesOfFile(root + "/proc/self/cgroup");
  for (const std::string& line : LinesOfFile(root + "/proc/self/mountinfo")) {
    const std::optional<GroupMount> mount = ParseGroupMount(line);
    if (!mount) continue;
    std::optional<std::string> group = OwnGroupIn(*mount, memberships);
    if (!group) continue;
    for (; !group->empty(); group->resize(group->rfind('/'))) {
      ReadGroup(absl::StrCat(root, mount->folder, *group), &limits);
    }
    ReadGroup(root + mount->folder, &limits);
  }
  if (limits.millicores) limits.cores = (*limits.millicores + 999) / 1000;
  return limits;
}

uint64_t UsableMemoryBytes() {
  const auto machine = static_cast<uint64_t>(sysconf(_SC_PHYS_PAGES) * sysconf(_SC_PAGESIZE));
  return std::min(machine, ReadContainerLimits().memory_bytes.value_or(machine));
}

}  // namespace real

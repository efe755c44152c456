#include "server/probation.h"

#include <algorithm>
#include <array>
#include <memory>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "cluster/data_directory.h"
#include "runtime/base/status_macros.h"
#include "storage/file_names.h"
#include "storage/store/guards/whole_file.h"

namespace server {
namespace {

using runtime::MonotonicTime;

constexpr char kProbationFile[] = "probation";
// In the order of ProbationRecord::Keys.
constexpr std::array<const char*, 3> kKeyWords = {"given", "generated", "none"};

// A member's calls are never this far apart. Those of a joiner that systemd restarts are.
constexpr runtime::Duration kSeriesPause = std::chrono::seconds(2);
// A series of this length and this number of calls is a member's.
constexpr runtime::Duration kSeriesLength = std::chrono::seconds(3);
constexpr int kSeriesCalls = 4;
constexpr size_t kSuspectsMax = 1000;
// Callers that come and go delay the start by no more than this.
constexpr runtime::Duration kListenMax = std::chrono::seconds(8);

}  // namespace

void Probation::OnForeignCall(const std::string& address, runtime::NodeId caller,
                              MonotonicTime now) {
  if (claimed()) return;
  const std::string host = address.substr(0, address.rfind(':'));
  if (caller != runtime::NodeId()) {
    record_.claimed_by = absl::StrCat("node ", caller.value(), " of another cluster, at ", host);
    return;
  }
  if (record_.keys == ProbationRecord::Keys::kGiven) return;
  std::erase_if(suspects_, [now](const auto& one) { return now - one.second.last > kSeriesPause; });
  if (suspects_.size() >= kSuspectsMax && !suspects_.contains(host)) return;
  Series& series = suspects_.try_emplace(host, Series{now, now}).first->second;
  series.last = now;
  if (++series.calls < kSeriesCalls || now - series.first < kSeriesLength) return;
  record_.claimed_by = absl::StrCat("a node with other keys, at ", host);
}

bool Probation::HasListened(MonotonicTime now) const {
  const auto calls = [now](const auto& one) { return now - one.second.last <= kSeriesPause; };
  return now - begun_ >= (std::ranges::any_of(suspects_, calls) ? kListenMax : kListenFor);
}

std::string Probation::Explain(const std::string& data) const {
  return absl::StrCat(
      "this node takes no clients: it found ", data, " empty and founded a new cluster, but ",
      record_.claimed_by,
      ", calls it as a member. If its disk is not mounted, mount it and restart the node. If its "
      "data is lost, restart it with --join HOST:PORT of another member, and with that cluster's "
      "--join-secret if there is one. To keep the new cluster, stop the node and run isochron init "
      "with the same flags");
}

absl::StatusOr<std::optional<ProbationRecord>> ReadProbation(leveldb::Env* files,
                                                             const std::string& data) {
  ASSIGN_OR_RETURN(const std::optional<std::string> text,
                   storage::ReadWholeFile(files, absl::StrCat(data, "/", kProbationFile)));
  if (!text) return std::nullopt;
  const std::vector<std::string> lines = absl::StrSplit(*text, '\n');
  ProbationRecord record{.claimed_by = lines.size() > 1 ? lines[1] : ""};
  for (size_t i = 0; i < kKeyWords.size(); ++i) {
    if (lines[0] == kKeyWords[i]) record.keys = static_cast<ProbationRecord::Keys>(i);
  }
  return record;
}

absl::Status WriteProbation(leveldb::Env* files, const std::string& data,
                            const ProbationRecord& record) {
  return storage::WriteWholeFile(
      files, data, kProbationFile,
      absl::StrCat(kKeyWords[static_cast<size_t>(record.keys)], "\n", record.claimed_by, "\n"));
}

absl::Status EndProbation(leveldb::Env* files, const std::string& data) {
  return storage::RemoveDurably(files, data, kProbationFile);
}

absl::StatusOr<std::string> SetClusterAside(leveldb::Env* files, const std::string& data,
                                            const ProbationRecord& record) {
  ASSIGN_OR_RETURN(const std::unique_ptr<storage::DirectoryLock> lock,
                   storage::DirectoryLock::Take(files, data));
  // The file `probation` moves last, so a folder that has it is complete.
  std::string folder;
  for (int number = 1;; ++number) {
    folder = absl::StrCat(data, "/second-cluster-", number);
    if (!storage::FileExists(files, absl::StrCat(folder, "/", kProbationFile))) break;
  }
  RETURN_IF_ERROR(storage::MakeDirectory(files, folder));
  ASSIGN_OR_RETURN(const std::vector<int> loops, cluster::ListLoops(files, data));
  for (const int loop : loops) {
    if (loop == 0) continue;
    RETURN_IF_ERROR(storage::MoveDurably(files, data, folder, cluster::FolderOfLoop(".", loop)));
  }
  for (const char* const name :
       {"store", "log", "audit", "founded", "directory", "edition", "identity"}) {
    RETURN_IF_ERROR(storage::MoveDurably(files, data, folder, name));
  }
  if (record.keys == ProbationRecord::Keys::kGenerated) {
    RETURN_IF_ERROR(storage::MoveDurably(files, data, folder, "join-secret"));
  }
  RETURN_IF_ERROR(storage::MoveDurably(files, data, folder, kProbationFile));
  return folder;
}

}  // namespace server

#include "sql/services/backup/rereading.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <limits>
#include <ranges>
#include <set>

#include "runtime/base/status_macros.h"
#include "runtime/base/time.h"
#include "sql/services/backup/beginning.h"
#include "sql/services/backup/chain.h"
#include "sql/services/backup/inspection.h"

namespace sql::backup {

using runtime::Task;

namespace {

// The files of a chain lie on a circle, in the order of their hashes. One turn around it takes at
// most kTurnTime or kTurnIncrements, whichever is longer.
constexpr runtime::Duration kTurnTime = std::chrono::hours(24);
constexpr int64_t kTurnIncrements = 256;
constexpr size_t kSampleFilesMax = 32;

// Returns the length of the arc that the increment must read. The whole circle is 2^64.
uint64_t ShareOfTurn(const pb::Manifest& increment) {
  const int64_t time =
      std::min(increment.as_of() - increment.since(), kTurnTime.count() / kTurnIncrements);
  const uint64_t per_nanosecond =
      std::numeric_limits<uint64_t>::max() / static_cast<uint64_t>(kTurnTime.count()) + 1;
  return static_cast<uint64_t>(time) * per_nanosecond;
}

}  // namespace

Task<absl::Status> RereadChain(Archive* archive, uint64_t sample_bytes, pb::Manifest* increment) {
  CO_ASSIGN_OR_RETURN(const pb::Manifest chain, co_await ReadChain(archive, increment->parent()));
  CO_ASSIGN_OR_RETURN(std::vector<FoundFile> files, co_await LookUpFiles(archive, &chain));
  const std::set<uint64_t> intact(chain.stamps().begin(), chain.stamps().end());
  const auto distance = [start = chain.turn()](const FoundFile& found) {
    return NumberOfHash(found.file->sha256()) - start;
  };
  std::ranges::sort(files, {}, distance);
  uint64_t arc = ShareOfTurn(*increment);
  uint64_t bytes = 0;
  for (size_t i = 0; i < files.size(); ++i) {
    const FoundFile& found = files[i];
    bytes += found.file->plain_bytes();
    const bool in_turn = distance(found) < arc || (i < kSampleFilesMax && bytes <= sample_bytes);
    const bool touched = !intact.contains(found.stamp);
    if (!in_turn && !touched) continue;
    CO_RETURN_IF_ERROR(co_await ReadOrNoteDamage(archive, found.file));
    if (in_turn) arc = std::max(arc, distance(found) + 1);
    if (touched && FollowsObjects(*increment)) increment->add_stamps(found.stamp);
  }
  if (FollowsObjects(*increment)) increment->set_turn(chain.turn() + arc);
  co_return absl::OkStatus();
}

Task<absl::StatusOr<RereadFiles>> RereadPlace(Archive* archive) {
  CO_ASSIGN_OR_RETURN(const std::vector<BackupName> names, co_await ListBackups(archive));
  RereadFiles reread;
  std::set<uint64_t> intact;
  // The newest backup comes first, because it may have the present stamp of an older file.
  for (const BackupName& name : std::views::reverse(names)) {
    // InspectBackups() reports the faults that this loop passes over.
    const auto manifest = co_await archive->ReadManifest(name.text + kManifestFile);
    if (IsLastingFault(manifest.status())) continue;
    CO_RETURN_IF_ERROR(manifest.status());
    if (manifest->stamps().empty()) continue;
    intact.insert(manifest->stamps().begin(), manifest->stamps().end());
    const auto files = co_await LookUpFiles(archive, &*manifest);
    if (IsLastingFault(files.status())) continue;
    CO_RETURN_IF_ERROR(files.status());
    for (const FoundFile& found : *files) {
      if (intact.contains(found.stamp)) continue;
      const absl::Status read = co_await ReadOrNoteDamage(archive, found.file);
      if (IsLastingFault(read)) {
        reread.found_damage = true;
        break;
      }
      CO_RETURN_IF_ERROR(read);
      reread.intact.push_back(found.stamp);
    }
  }
  co_return reread;
}

}  // namespace sql::backup

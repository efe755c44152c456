#include "simulation/protocol/frame/replica_contents.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "paxos/records.h"
#include "runtime/base/status_macros.h"
#include "storage/store/scans/range_scan.h"

namespace simulation {
namespace {

using runtime::Timestamp;

// Returns the versions that garbage collection must keep: those above `horizon`, and each key's
// version that is visible at `horizon` unless it is a deletion.
std::vector<const KeyVersion*> Kept(const ReplicaContents& contents, Timestamp horizon) {
  std::vector<const KeyVersion*> kept;
  const storage::Key* finished = nullptr;  // The last key whose version at `horizon` was seen.
  for (const KeyVersion& one : contents.versions) {
    if (finished != nullptr && *finished == one.key) continue;
    const bool is_last = one.version.timestamp <= horizon;
    if (!is_last || one.version.value.has_value()) kept.push_back(&one);
    if (is_last) finished = &one.key;
  }
  return kept;
}

}  // namespace

absl::StatusOr<ReplicaContents> ReadContents(storage::View* view, const storage::KeySet& keys) {
  ReplicaContents contents;
  ASSIGN_OR_RETURN(const std::optional<std::string> applied, view->Applied());
  if (!applied.has_value()) return absl::UnavailableError("nothing was applied");
  ASSIGN_OR_RETURN(const paxos::AppliedState state, paxos::DecodeAppliedState(*applied));
  contents.applied = state.slot;
  contents.witness = state.witness;
  contents.horizon = view->horizon();
  const auto keep = [&contents](absl::string_view key, storage::Version version) {
    contents.versions.push_back({storage::Key(key), std::move(version)});
  };
  for (const storage::KeyRange& range : keys) {
    RETURN_IF_ERROR(storage::VisitVersions(view, range, keep));
  }
  return contents;
}

std::string Difference(const ReplicaContents& a, const ReplicaContents& b) {
  const Timestamp horizon = std::max(a.horizon, b.horizon);
  const std::vector<const KeyVersion*> of_a = Kept(a, horizon);
  const std::vector<const KeyVersion*> of_b = Kept(b, horizon);
  const auto [in_a, in_b] = std::ranges::mismatch(
      of_a, of_b, [](const KeyVersion* x, const KeyVersion* y) { return *x == *y; });
  if (in_a == of_a.end() && in_b == of_b.end()) return "";
  // The replica that lacks a version has moved on to a later key, or to its end.
  const bool a_has_it = in_b == of_b.end() || (in_a != of_a.end() && (*in_a)->key < (*in_b)->key);
  return absl::StrCat("row '", (a_has_it ? *in_a : *in_b)->key, "' has other versions");
}

}  // namespace simulation

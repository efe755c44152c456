// The participant's handling of locks while a split moves keys to a new shard (SH-SPLIT).
#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/status_macros.h"
#include "txn/leader/participant.h"
#include "txn/shard/errors.h"

namespace txn {

using runtime::Timestamp;

absl::Status Participant::Close(const GroupPtr& group, KeyRange range) {
  RETURN_IF_ERROR(CheckLeads(group));
  if (!closes_keys_) return absl::OkStatus();
  if (closed_) return Refuse(Refusal::Kind::kNotNow, "other keys are being given away");
  EndThoseIn(range, absl::StrCat(PrintKeys(range), " is given to another shard"));
  closed_ = std::move(range);
  ++key_changes_;
  return absl::OkStatus();
}

Timestamp Participant::GuardedIn(const KeyRange& range) const {
  Timestamp latest = read_through_;
  for (const auto& [id, open] : open_) {
    const std::vector<HeldLock>& held = locks_.table().HeldBy(id);
    const bool concerned = std::ranges::any_of(
        held, [&range](const HeldLock& one) { return Overlap(one.lock.range, range); });
    if (concerned) latest = std::max(latest, open.guard);
  }
  return latest;
}

void Participant::RangeChanged(const ShardDescriptor& descriptor) {
  ++key_changes_;
  if (!locks_.ballot()) return;
  const std::string why =
      absl::StrCat("shard ", group_.value(), " has given away some of its keys");
  if (!descriptor.range.start.empty()) EndThoseIn({"", descriptor.range.start}, why);
  if (!descriptor.range.end.empty()) EndThoseIn({descriptor.range.end, ""}, why);
}

void Participant::EndThoseIn(const KeyRange& range, const std::string& why) {
  std::vector<TransactionId> lost;
  for (const auto& [id, open] : open_) {
    const std::vector<HeldLock>& held = locks_.table().HeldBy(id);
    const bool concerned = std::ranges::any_of(
        held, [&range](const HeldLock& one) { return Overlap(one.lock.range, range); });
    if (concerned && !open.committing) lost.push_back(id);
  }
  for (const TransactionId& id : lost) GiveUp(id, why);
}

}  // namespace txn

#include "workload/keys/answers/skipping_reads.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "txn/kernel/lock_conflict.h"
#include "txn/kernel/lock_table.h"

namespace workload {
namespace {

// What one lock table has on the key of a wish.
struct Contention {
  bool has_rival = false;
  bool is_taken = false;
  bool waits = false;
};

Contention FindContention(const txn::LockTable& table, const txn::TransactionId& id,
                          const txn::Lock& lock) {
  Contention found;
  // A gateway may ask for more columns than its client, so a rival counts by its mode alone.
  table.segments().ForEach(lock.range, [&](const txn::LockSegments::Segment& segment) {
    for (const auto& [owner, strength] : segment.holders) {
      if (owner->id == id) continue;
      found.has_rival |= Conflicts(strength.mode, lock.mode);
      found.is_taken |= !owner->prepared && Conflicts(strength, lock.strength());
    }
    for (const auto& [waiter, strength] : segment.waiters) {
      found.waits |= waiter->owner->id == id;
      found.has_rival |= waiter->owner->id != id && Conflicts(strength.mode, lock.mode);
    }
  });
  return found;
}

}  // namespace

std::shared_ptr<const SkippingReads::Call> SkippingReads::Begin(Call call) {
  auto shared = std::make_shared<Call>(std::move(call));
  calls_.push_back(shared);
  return shared;
}

void SkippingReads::Answered(const Call& call, const std::vector<bool>& locked) {
  for (size_t i = 0; i < call.wishes.size(); ++i) {
    const Wish& wish = call.wishes[i];
    if (locked.at(i) && !wish.was_granted) Fail(call, "gets", wish, "no leader has granted it");
    if (!locked.at(i) && !wish.had_rival) Fail(call, "skips", wish, "no lock conflicts with it");
  }
}

void SkippingReads::Show(const txn::LockTable& table, const storage::KeySet& keys) {
  std::erase_if(calls_, [](const auto& one) { return one.expired(); });
  for (const std::weak_ptr<Call>& one : calls_) {
    const std::shared_ptr<Call> call = one.lock();
    for (Wish& wish : call->wishes) {
      const Contention found = FindContention(table, call->id, wish.lock);
      wish.was_granted |= table.Holds(call->id, wish.lock);
      wish.had_rival |= found.has_rival;
      if (!keys.Contains(wish.lock.range)) continue;
      wish.was_always_taken &= found.is_taken;
      if (found.waits && wish.was_always_taken && !call->may_wait) {
        Fail(*call, "waits for", wish, "an open transaction is in its way");
      }
    }
  }
}

void SkippingReads::Fail(const Call& call, const char* verb, const Wish& wish,
                         const char* although) {
  status_.Update(
      absl::InternalError(absl::StrCat("TX-LOCKS: a skipping read of ", ToText(call.id), " ", verb,
                                       " the ", LockModeName(wish.lock.mode), " lock on ",
                                       txn::PrintKeys(wish.lock.range), ", although ", although)));
}

}  // namespace workload

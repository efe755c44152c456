// The refusal of a part that a split holds back (TX-STAGE). Its sender tries again, and lets other
// writes have its share of the SendWindow meanwhile.
#ifndef TXN_CALLS_HELD_BACK_H_
#define TXN_CALLS_HELD_BACK_H_

#include <optional>

#include "absl/status/status.h"
#include "txn/shard/refusal.h"

namespace txn {

inline constexpr char kHeldBackWhy[] = "the shard is being split";

inline absl::Status RefuseAsHeldBack() { return Refuse(Refusal::Kind::kNotNow, kHeldBackWhy); }

inline bool IsHeldBack(const absl::Status& error) {
  const std::optional<Refusal> refusal = RefusalOf(error);
  return refusal && refusal->why == kHeldBackWhy;
}

}  // namespace txn

#endif  // TXN_CALLS_HELD_BACK_H_

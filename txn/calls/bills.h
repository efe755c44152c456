// How the class of work travels with a call to a shard, and its bill with the reply
// (runtime/admission/account.h). A node that does not know these fields ignores them.
#ifndef TXN_CALLS_BILLS_H_
#define TXN_CALLS_BILLS_H_

#include <algorithm>
#include <cstdint>
#include <optional>

#include "runtime/admission/account.h"
#include "runtime/admission/kernel/priority.h"
#include "runtime/admission/kernel/shares.h"
#include "runtime/base/time.h"

namespace txn::wire {

// `account` may be null.
inline uint32_t EncodePriority(const runtime::Account* account) {
  return account == nullptr ? 0 : static_cast<uint32_t>(account->priority()) + 1;
}

// A class of a later release counts as the lowest one.
inline std::optional<runtime::Priority> DecodePriority(uint32_t field) {
  if (field == 0) return std::nullopt;
  return field <= runtime::kPriorities.size() ? runtime::kPriorities[field - 1]
                                              : runtime::kPriorities.back();
}

inline runtime::Duration DecodeRest(int64_t field) {
  return std::clamp(runtime::Duration(field), runtime::Duration(0), runtime::Shares::kRestMax);
}

}  // namespace txn::wire

#endif  // TXN_CALLS_BILLS_H_

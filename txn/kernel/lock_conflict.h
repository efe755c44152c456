// LockConflict: why a transaction lost its locks or did not get them, and the message that explains
// this to the user (TX-WHY).
#ifndef TXN_KERNEL_LOCK_CONFLICT_H_
#define TXN_KERNEL_LOCK_CONFLICT_H_

#include <functional>
#include <string>

#include "absl/strings/string_view.h"
#include "runtime/base/time.h"
#include "txn/kernel/lock.h"
#include "txn/kernel/transaction_id.h"

namespace txn {

struct LockConflict {
  enum class Kind : uint8_t {
    kWounded,    // An older transaction wounded the loser and took its locks.
    kWaited,     // The loser's request was cancelled while it waited for `other`.
    kForgotten,  // The loser was wounded, but the details were discarded.
  };
  struct Party {
    TransactionId transaction;
    Age age;
    LockMode mode = LockMode::kShared;
    bool holds = false;          // Whether it holds the lock or only waits for it.
    bool prepared = false;       // A prepared transaction cannot be wounded.
    runtime::Duration lasted{};  // How long it had held the lock, or waited for it.
  };

  Kind kind = Kind::kForgotten;
  Party loser;
  Party other;
  KeyRange range;  // The overlap of the two locks.
};

// Formats keys for messages, such as `key "a"`. The SQL layer supplies one that names tables.
using KeyPrinter = std::function<std::string(const KeyRange&)>;
// The default KeyPrinter: prints the escaped bytes.
std::string PrintKeys(const KeyRange& range);

// Describes the conflict in one sentence, without a full stop.
std::string Explain(const LockConflict& conflict, const KeyPrinter& print_keys = PrintKeys);
// Whether `why` contains a result of Explain(). The reason for an abort is logged only as text.
bool ExplainsConflict(absl::string_view why);

// Describes the blocker: "transaction 1gy... held an exclusive lock on key "a"".
std::string ExplainOther(const LockConflict& conflict, const KeyPrinter& print_keys = PrintKeys);

}  // namespace txn

#endif  // TXN_KERNEL_LOCK_CONFLICT_H_

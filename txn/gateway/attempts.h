// Attempts: the one loop that repeats an aborted attempt. Gateway::Run(), the steps of a schema
// change, and SQL's statements and blocks each derive from it, and say what one attempt is.
//
// Whether:     only after ABORTED, which is certain. An unknown outcome is never repeated. Nor is
//              an abort that is final, or one for which the work names an obstacle.
// Age:         each attempt has the age of the first, so it eventually wins (TX-LOCKS).
// Pause:       it doubles from `backoff_min` to `backoff_max`, with jitter. The aborted attempt has
//              given up its locks by then.
// Until:       `attempts_max` attempts are aborted, or the caller is cancelled.
// Concurrency: the gateway's loop.
#ifndef TXN_GATEWAY_ATTEMPTS_H_
#define TXN_GATEWAY_ATTEMPTS_H_

#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "runtime/tasks/task.h"
#include "txn/gateway/gateway.h"

namespace txn {

// Marks the ABORTED `cause`, so that no loop repeats its attempt. `why` may be empty.
absl::Status FinalAbort(absl::Status cause, absl::string_view why);
// Returns the `why` of FinalAbort(), or nullopt for any other status.
std::optional<std::string> WhyFinal(const absl::Status& status);

class Attempts {
 public:
  Attempts(const Attempts&) = delete;
  Attempts& operator=(const Attempts&) = delete;

  // Makes one attempt.
  virtual runtime::Task<absl::Status> Try() = 0;
  // Takes the outcome of the first attempt, and returns that of the last. A caller that cares for
  // speed need not call it unless the outcome is ABORTED.
  runtime::Task<absl::Status> RepeatAfter(absl::Status outcome);

 protected:
  // `gateway` must outlive this object.
  Attempts(Gateway* gateway, int attempts_max) : gateway_(*gateway), attempts_max_(attempts_max) {}
  ~Attempts() = default;

  Gateway& gateway() const { return gateway_; }
  // Begins a transaction with `*age`, and stores its age there for the next one.
  std::unique_ptr<Transaction> BeginWith(std::optional<Age>* age) const;

  // Returns why the aborted attempt must not be repeated, if there is a reason.
  virtual std::optional<std::string> Obstacle() const { return std::nullopt; }
  // Takes back what the aborted attempt has left behind.
  virtual void Undo(const absl::Status& /*cause*/) {}
  // Returns the error with which the loop ends after an abort.
  virtual absl::Status GiveUp(const absl::Status& cause, absl::string_view /*why*/) {
    return cause;
  }

 private:
  Gateway& gateway_;
  const int attempts_max_;
};

}  // namespace txn

#endif  // TXN_GATEWAY_ATTEMPTS_H_

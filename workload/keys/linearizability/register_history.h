// A history of register operations: the clients' requests and their results.
//
// An operation takes effect atomically between `invoked` and `completed`, or not at all. All
// clients share one clock, which in the simulator is virtual time.
#ifndef WORKLOAD_KEYS_LINEARIZABILITY_REGISTER_HISTORY_H_
#define WORKLOAD_KEYS_LINEARIZABILITY_REGISTER_HISTORY_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "runtime/base/time.h"

namespace workload {

// nullopt means that the key does not exist.
using RegisterValue = std::optional<std::string>;

enum class RegisterAction : uint8_t {
  kRead,           // Returns the value in `found`.
  kWrite,          // Stores `written`.
  kCompareAndSet,  // Stores `written` if the register holds `expected`.
};

enum class Outcome : uint8_t {
  kUnknown,   // The operation may have taken effect, or may do so at any later time, or never.
  kFailed,    // The operation had no effect, and never will.
  kOk,        // The operation took effect.
  kMismatch,  // A compare-and-set read `found` instead of `expected`, and changed nothing.
};

struct RegisterOperation {
  uint64_t client = 0;
  std::string key = {};
  RegisterAction action = RegisterAction::kRead;
  RegisterValue written = {};
  RegisterValue expected = {};
  RegisterValue found = {};  // The value read. Set for a successful read and for kMismatch.
  runtime::MonotonicTime invoked = {};
  runtime::MonotonicTime completed = runtime::MonotonicTime::Max();
  Outcome outcome = Outcome::kUnknown;
};

// Formats an operation: "client 3 set k1 to 17 where 16 (1.204000s to 1.210000s, ok)".
std::string Describe(const RegisterOperation& operation);

// Records operations as they begin and end. One that never ends stays kUnknown.
class RegisterHistory {
 public:
  // Records the start of an operation. Returns its index in operations().
  size_t Invoked(RegisterOperation operation);
  // Records that a read returned `found`, or that a write or compare-and-set took effect.
  void Succeeded(size_t operation, RegisterValue found, runtime::MonotonicTime completed);
  void Mismatched(size_t operation, RegisterValue found, runtime::MonotonicTime completed);
  void Failed(size_t operation, runtime::MonotonicTime completed);

  const std::vector<RegisterOperation>& operations() const { return operations_; }

 private:
  RegisterOperation& Open(size_t operation);

  std::vector<RegisterOperation> operations_;
};

}  // namespace workload

#endif  // WORKLOAD_KEYS_LINEARIZABILITY_REGISTER_HISTORY_H_

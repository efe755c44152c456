// HostClocks: Clocks implemented with clock_gettime().
#ifndef RUNTIME_REAL_PROCESS_HOST_CLOCKS_H_
#define RUNTIME_REAL_PROCESS_HOST_CLOCKS_H_

#include <atomic>
#include <cstdint>

#include "runtime/world/clocks.h"

namespace real {

class HostClocks final : public runtime::Clocks {
 public:
  runtime::MonotonicTime Raw() override;
  runtime::Timestamp Realtime() override;
  runtime::Suspensions Suspended() override;

 private:
  // An earlier lower bound of Suspended(), in nanoseconds. It stays one for ever.
  std::atomic<int64_t> suspended_at_least_ = INT64_MIN / 2;
};

}  // namespace real

#endif  // RUNTIME_REAL_PROCESS_HOST_CLOCKS_H_

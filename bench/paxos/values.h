// Values: generates benchmark data: random keys from a set of 10,000, and incompressible values.
#ifndef BENCH_PAXOS_VALUES_H_
#define BENCH_PAXOS_VALUES_H_

#include <cstdint>
#include <string>

#include "absl/strings/str_format.h"
#include "absl/strings/string_view.h"
#include "runtime/base/random.h"

namespace bench {

class Values {
 public:
  // `bytes_max` is the largest value size that will be requested.
  Values(uint64_t seed, size_t bytes_max) : random_(seed) {
    pool_.reserve(bytes_max + kPool);
    while (pool_.size() < bytes_max + kPool) {
      pool_.push_back(static_cast<char>(random_.Next()));
    }
  }

  static constexpr uint64_t kKeys = 10'000;

  std::string Key() { return absl::StrFormat("key-%08d", random_.Next() % kKeys); }
  // The result is valid until the next call.
  absl::string_view Value(size_t bytes) {
    return absl::string_view(pool_).substr(random_.Next() % kPool, bytes);
  }

 private:
  static constexpr size_t kPool = 64 << 10;

  runtime::Random random_;
  std::string pool_;
};

}  // namespace bench

#endif  // BENCH_PAXOS_VALUES_H_

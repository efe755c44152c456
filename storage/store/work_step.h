// WorkStep: the result of one step of a long scan over stored keys.
#ifndef STORAGE_STORE_WORK_STEP_H_
#define STORAGE_STORE_WORK_STEP_H_

#include <cstdint>
#include <optional>
#include <string>

#include "runtime/time.h"

namespace storage {

struct WorkStep {
  // The position of the next step; nullopt when the scan is complete.
  std::optional<std::string> resume;
  uint64_t examined = 0;  // The number of entries examined.
  uint64_t deleted = 0;
  // The highest timestamp among the versions that garbage collection examined.
  runtime::Timestamp newest = runtime::Timestamp::Min();
};

}  // namespace storage

#endif  // STORAGE_STORE_WORK_STEP_H_

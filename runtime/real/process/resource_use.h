// What a node uses of its machine. These functions block, and may run on any thread.
#ifndef RUNTIME_REAL_PROCESS_RESOURCE_USE_H_
#define RUNTIME_REAL_PROCESS_RESOURCE_USE_H_

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

namespace real {

struct DiskSpace {
  uint64_t total_bytes = 0;
  uint64_t free_bytes = 0;  // Without the blocks that are reserved for root.
};
// Describes the file system that holds `path`. Returns nullopt if that fails.
std::optional<DiskSpace> ReadDiskSpace(const std::string& path);
// Adds up the sizes of all files below `path`.
uint64_t BytesInDirectory(const std::string& path);
// The resident memory of the process, without the mapped files that the kernel can drop.
uint64_t ResidentMemoryBytes();
// The processor time of all threads of the process.
std::chrono::microseconds ProcessorTimeUsed();

}  // namespace real

#endif  // RUNTIME_REAL_PROCESS_RESOURCE_USE_H_

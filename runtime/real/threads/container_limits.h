// The limits on CPU time and memory that Linux's control groups, version 1 or 2, put on this
// process. Containers and systemd units use them. A group is also bound by the groups above it.
//
// Concurrency: any thread. It reads files in /proc and /sys.
#ifndef RUNTIME_REAL_THREADS_CONTAINER_LIMITS_H_
#define RUNTIME_REAL_THREADS_CONTAINER_LIMITS_H_

#include <cstdint>
#include <optional>
#include <string>

namespace real {

// A limit that is not set, or cannot be read, is nullopt.
struct ContainerLimits {
  std::optional<uint64_t> cores;  // The CPU quota, rounded up.
  std::optional<uint64_t> memory_bytes;
  std::optional<uint64_t> millicores;  // The CPU quota, in thousandths of a core.
};

// `root` precedes every path; tests give a folder.
ContainerLimits ReadContainerLimits(const std::string& root = "");

// The memory that this process may use: that of the machine, or its container's limit if lower.
uint64_t UsableMemoryBytes();

}  // namespace real

#endif  // RUNTIME_REAL_THREADS_CONTAINER_LIMITS_H_

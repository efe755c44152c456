// MemoryScratch: a ScratchSpace in memory, for simulated nodes and for tests. It is not
// thread-safe.
#ifndef RUNTIME_SIMULATED_MEMORY_SCRATCH_H_
#define RUNTIME_SIMULATED_MEMORY_SCRATCH_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "runtime/base/check.h"
#include "runtime/world/scratch.h"

namespace simulated {

class MemoryScratch final : public runtime::ScratchSpace {
 public:
  // A write beyond `file_bytes_max` fails as on a full disk.
  explicit MemoryScratch(size_t file_bytes_max = size_t{1} << 30)
      : file_bytes_max_(file_bytes_max) {}

  absl::StatusOr<std::unique_ptr<runtime::ScratchFile>> Create() override {
    ++files_created_;
    return std::make_unique<File>(file_bytes_max_);
  }
  size_t files_created() const { return files_created_; }

 private:
  class File final : public runtime::ScratchFile {
   public:
    explicit File(size_t bytes_max) : bytes_max_(bytes_max) {}

    absl::Status Write(uint64_t offset, absl::string_view bytes) override {
      const size_t end = offset + bytes.size();
      if (end > bytes_max_) return absl::ResourceExhaustedError("No space left on device");
      data_.resize(std::max(data_.size(), end));
      bytes.copy(&data_[offset], bytes.size());
      return absl::OkStatus();
    }
    absl::Status Read(uint64_t offset, absl::Span<char> bytes) override {
      CHECK(offset + bytes.size() <= data_.size()) << "a read beyond the end of a temporary file";
      data_.copy(bytes.data(), bytes.size(), offset);
      return absl::OkStatus();
    }

   private:
    const size_t bytes_max_;
    std::string data_;
  };

  const size_t file_bytes_max_;
  size_t files_created_ = 0;
};

}  // namespace simulated

#endif  // RUNTIME_SIMULATED_MEMORY_SCRATCH_H_

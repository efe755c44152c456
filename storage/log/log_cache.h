// LogCache: keeps the payloads of the latest batches, so that recent entries need no disk read. Its
// memory is bounded, and it evicts the oldest batch first.
#ifndef STORAGE_LOG_LOG_CACHE_H_
#define STORAGE_LOG_LOG_CACHE_H_

#include <algorithm>
#include <cstddef>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "storage/log/log_index.h"

namespace storage {

class LogCache {
 public:
  explicit LogCache(size_t bytes_max) : bytes_max_(bytes_max) {}

  // Adds a batch, which must follow all earlier batches in the log.
  void Add(BatchPlace place, std::shared_ptr<const std::string> payload) {
    bytes_ += MemoryOf(*payload);
    batches_.push_back({place, std::move(payload)});
    while (bytes_ > bytes_max_) {
      bytes_ -= MemoryOf(*batches_.front().payload);
      batches_.pop_front();
    }
  }

  // Returns the bytes at `place` if cached. They are valid until the next Add().
  std::optional<absl::string_view> Find(const LogPlace& place) const {
    const std::pair at(place.segment, place.offset);
    auto batch = std::upper_bound(
        batches_.begin(), batches_.end(), at, [](const auto& wanted, const Batch& b) {
          return wanted < std::pair(b.place.segment, b.place.payload_offset);
        });
    if (batch == batches_.begin()) return std::nullopt;
    --batch;
    if (batch->place.segment != place.segment) return std::nullopt;
    const size_t offset = place.offset - batch->place.payload_offset;
    if (offset + place.size > batch->payload->size()) return std::nullopt;
    return absl::string_view(*batch->payload).substr(offset, place.size);
  }

 private:
  struct Batch {
    BatchPlace place;
    std::shared_ptr<const std::string> payload;
  };

  // A payload that grew by appends has up to twice its size.
  static size_t MemoryOf(const std::string& payload) {
    return sizeof(Batch) + sizeof(std::string) + payload.capacity();
  }

  const size_t bytes_max_;
  std::deque<Batch> batches_;  // The cached batches, sorted by position in the log.
  size_t bytes_ = 0;
};

}  // namespace storage

#endif  // STORAGE_LOG_LOG_CACHE_H_

// KeyList: keys in one string, each without the prefix that it shares with the key before it.
//
// Format: docs/formats.md, "A shard".
#ifndef STORAGE_STORE_KEY_LIST_H_
#define STORAGE_STORE_KEY_LIST_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "storage/coding.h"

namespace storage {

class KeyList {
 public:
  void Add(absl::string_view key) {
    const auto shared = static_cast<size_t>(std::ranges::mismatch(last_, key).in1 - last_.begin());
    AppendVarint(shared, &bytes_);
    AppendBytes(key.substr(shared), &bytes_);
    last_.assign(key.data(), key.size());
  }
  void Append(const KeyList& other) {
    bytes_ += other.bytes_;
    last_.clear();
  }
  const std::string& bytes() const { return bytes_; }

 private:
  std::string bytes_;
  std::string last_;
};

// Calls `visit` with each key of a list's bytes. Returns DATA_LOSS if they are malformed.
template <typename Visit>
absl::Status ForEachKey(absl::string_view list, Visit visit) {
  Decoder decoder(list);
  std::string key;
  while (!decoder.at_end()) {
    const uint64_t shared = decoder.TakeVarint();
    const absl::string_view own = decoder.TakeBytes();
    if (decoder.failed() || shared > key.size()) {
      return absl::DataLossError("a list of keys is malformed");
    }
    key.resize(shared);
    visit(absl::string_view(key.append(own.data(), own.size())));
  }
  return absl::OkStatus();
}

}  // namespace storage

#endif  // STORAGE_STORE_KEY_LIST_H_

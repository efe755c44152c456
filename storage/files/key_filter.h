// The Bloom filter of a block's keys. It takes ten bits for each key, and about one absent key in
// a hundred passes it. All bits of a key lie in one line of 64 bytes.
#ifndef STORAGE_FILES_KEY_FILTER_H_
#define STORAGE_FILES_KEY_FILTER_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"

namespace storage {

inline constexpr size_t kKeyFilterLineBytes = 64;

uint64_t HashForKeyFilter(absl::string_view key);
// `hashes` must not be empty.
std::string MakeKeyFilter(absl::Span<const uint64_t> hashes);
// Returns false only if the filter was made without this hash. It must have at least one line.
bool KeyFilterMayContain(absl::string_view filter, uint64_t hash);

}  // namespace storage

#endif  // STORAGE_FILES_KEY_FILTER_H_

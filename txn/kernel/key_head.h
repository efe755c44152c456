// KeyHead: eight bytes of a key as a number. An index that stores the heads of its keys decides
// most comparisons without reading the keys themselves.
#ifndef TXN_KERNEL_KEY_HEAD_H_
#define TXN_KERNEL_KEY_HEAD_H_

#include <cstddef>
#include <cstdint>

#include "absl/strings/string_view.h"

namespace txn {

// Returns the bytes from `offset` on, padded with zeros. Of two keys that agree before `offset`,
// the one with the lower head is lower. Equal heads decide nothing.
inline uint64_t KeyHead(absl::string_view key, size_t offset) {
  uint64_t head = 0;
  for (size_t i = offset; i < offset + sizeof(head); ++i) {
    head = head << 8 | (i < key.size() ? static_cast<uint8_t>(key[i]) : 0U);
  }
  return head;
}

}  // namespace txn

#endif  // TXN_KERNEL_KEY_HEAD_H_

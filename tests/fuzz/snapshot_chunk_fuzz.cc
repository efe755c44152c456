// Fuzzes the snapshot chunk decoder. Any input must yield an error, or a chunk that encodes to the
// same bytes and whose entries are safe to install in the store.
#include <cstddef>
#include <cstdint>
#include <string>

#include "runtime/base/check.h"
#include "storage/coding.h"
#include "storage/crc32c.h"
#include "storage/store/snapshots/snapshot_chunk.h"
#include "storage/store/stored_key.h"

namespace {

void Decode(absl::string_view bytes) {
  const auto chunk = storage::DecodeSnapshotChunk(bytes);
  if (!chunk.ok()) return;
  CHECK(storage::EncodeSnapshotChunk(*chunk) == bytes);
  const auto all = storage::KeySet::Of(storage::StoredStateAndRows(chunk->group, chunk->keys));
  absl::string_view before;
  for (const storage::SnapshotEntry& entry : chunk->entries) {
    CHECK(before < entry.stored_key) << "the entries are in order";
    before = entry.stored_key;
    CHECK(all.Contains(entry.stored_key)) << "no entry is of another group";
    CHECK(storage::Unseal(entry.stored_key, entry.sealed).ok());
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  std::string input(data, data + size);
  Decode(input);
  storage::DecodeSnapshotPosition(input).status().IgnoreError();
  // Try again with a valid checksum, which the fuzzer is unlikely to guess.
  storage::AppendFixed32(storage::MaskCrc32c(storage::Crc32c(input)), &input);
  Decode(input);
  return 0;
}

// WriteChain: detects a gap in the sequence of batches written to a store.
//
// If the end of its MANIFEST is lost, LevelDB drops a whole table but still replays later logs, so
// the recovered state is not a prefix of the writes. To detect this, batches are numbered and
// grouped into links. Each batch writes its link's record, {link, first batch, last batch so far},
// into a ring of keys. Consecutive links must have consecutive batch numbers.
//
// The unit of loss is a memtable. A new link starts at every opening and after a small fraction of
// a memtable, so a loss always shows as a missing link or a gap between links. The ring covers far
// more than the two memtables that may be unflushed.
#ifndef STORAGE_STORE_GUARDS_WRITE_CHAIN_H_
#define STORAGE_STORE_GUARDS_WRITE_CHAIN_H_

#include <leveldb/write_batch.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace storage {

struct ChainLink {
  uint64_t number = 0;  // Starts at 1. The link's ring position is number % kLinks.
  uint64_t first = 0;   // The numbers of the link's first and last batches.
  uint64_t last = 0;

  friend bool operator==(const ChainLink&, const ChainLink&) = default;
};
std::string EncodeChainLink(const ChainLink& link);
absl::StatusOr<ChainLink> DecodeChainLink(absl::string_view bytes);

class WriteChain {
 public:
  static constexpr uint32_t kLinks = 1024;

  // A new link starts after `link_bytes` of batches.
  explicit WriteChain(size_t link_bytes) : link_bytes_(link_bytes) {}

  // Resumes after the recovered links, given in any order. Returns DATA_LOSS if they have a gap, or
  // if there are none, since creating a store writes a first batch.
  absl::Status Continue(std::vector<ChainLink> found);

  // Adds the link's record to `batch`. If that batch is not written, the chain must not be reused.
  void Append(leveldb::WriteBatch* batch);
  // Makes the next batch start a link. Call it when a memtable is flushed before it is full.
  void EndLink() { begun_ = false; }

  uint64_t last_batch() const { return link_.last; }

 private:
  const size_t link_bytes_;
  ChainLink link_;
  size_t bytes_ = 0;  // The total size of the batches in link_.
  bool begun_ = false;
};

}  // namespace storage

#endif  // STORAGE_STORE_GUARDS_WRITE_CHAIN_H_

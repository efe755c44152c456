// The records in a shard's group state (ApplyBatch::PutState), and their keys. Range snapshots
// include them.
//
//   k | id       a page with the outcomes of transactions up to this one (outcome_records.h)
//   l            the locks that a split handed over, until the first checkpoint
//   m            ShardMeta, once
//   o | id       the outcome of a transaction
//   p | id       a prepared transaction
//   s | id       the summary of a transaction's staged parts
//   w | id       the groups that an outcome still has to reach
//   x            empty: the fence before the parts
//   x | id | n   a staged part
//   y | bound    an entry of the journal of written keys
//   z            the head of that journal
//
// The decoders validate bytes from a disk or another node, and return DATA_LOSS if malformed.
// Format: docs/formats.md, "A shard".
#ifndef TXN_SHARD_SHARD_RECORDS_H_
#define TXN_SHARD_SHARD_RECORDS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "txn/shard/commands.h"

namespace txn {

inline constexpr absl::string_view kShardMetaKey = "m";
inline constexpr absl::string_view kSplitLocksKey = "l";
// LevelDB ends a scan only at a live key. Without this one, a scan of the records before it would
// read through all the deleted parts that are not compacted yet.
inline constexpr absl::string_view kPartsFenceKey = "x";
inline constexpr absl::string_view kJournalPrefix = "y";
inline constexpr absl::string_view kJournalHeadKey = "z";
std::string OutcomeKey(const TransactionId& id);
std::string OutcomePageKey(const TransactionId& last);
std::string PreparedKey(const TransactionId& id);
std::string WaitingKey(const TransactionId& id);
std::string StagedKey(const TransactionId& id);
std::string PartKey(const TransactionId& id, uint64_t number);
uint64_t NumberOfPartKey(absl::string_view key);
// The key ranges of each kind of record. OutcomeKeys() covers the ids in [from, before).
KeyRange PreparedKeys();
KeyRange WaitingKeys();
KeyRange StagedKeys();
KeyRange OutcomeKeys(const TransactionId& from, const TransactionId& before);
// The pages that end at `from` or later. Only the first of them can have `from`.
KeyRange OutcomePageKeys(const TransactionId& from);
// Extracts the transaction id from an outcome, prepared or waiting key.
absl::StatusOr<TransactionId> IdOfKey(absl::string_view key);

struct ShardMeta {
  ShardDescriptor descriptor;
  OutcomeMarks marks;
  bool closed = false;
  // A repair may have lost the prepares of the transactions that began up to this time.
  std::optional<Timestamp> repaired_through = {};

  friend bool operator==(const ShardMeta&, const ShardMeta&) = default;
};

std::string EncodeShardMeta(const ShardMeta& meta);
absl::StatusOr<ShardMeta> DecodeShardMeta(absl::string_view bytes);
std::string EncodeOutcome(const Outcome& outcome);
absl::StatusOr<Outcome> DecodeOutcome(absl::string_view bytes);
std::string EncodePrepared(const PreparedTransaction& prepared);
absl::StatusOr<PreparedTransaction> DecodePrepared(absl::string_view bytes);
std::string EncodeWaiting(const std::vector<GroupId>& groups);
absl::StatusOr<std::vector<GroupId>> DecodeWaiting(absl::string_view bytes);

}  // namespace txn

#endif  // TXN_SHARD_SHARD_RECORDS_H_

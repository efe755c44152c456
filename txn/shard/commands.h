// The commands in a shard's log, and their results.
//
// A command's effect depends on `t`, the timestamp that the leader gave its log entry
// (TX-COMMIT-TS), and on the transaction's state when it is applied. Commands may be proposed again
// at any time and in any order. A transaction's first outcome is final, and later commands return
// it (TX-ONCE).
//
// A transaction that wrote in one group logs a Commit. One that wrote in several logs a Prepare in
// each, and is committed once all are chosen. The coordinator's group then logs a Decide, the
// others log a Resolve, and finally the coordinator's group logs a Forget (TX-2PC).
//
// A Commit names the shard generation in which it took its locks. 0 matches any generation.
#ifndef TXN_SHARD_COMMANDS_H_
#define TXN_SHARD_COMMANDS_H_

#include <cstddef>
#include <cstdint>
#include <ostream>
#include <string>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "storage/key_set.h"
#include "txn/kernel/outcomes.h"
#include "txn/kernel/prepared_table.h"

namespace txn {

using storage::KeySet;

// Lists of writes ascend by key, each key once; lists of locks ascend and do not overlap; lists of
// groups ascend, each group once.

// Commits a transaction that wrote in this group only, at t. If t is above `valid_through`, its
// read locks elsewhere may not have held until then, and it aborts (TX-READ-GUARD).
struct Commit {
  TransactionId id;
  std::vector<Write> writes = {};
  Timestamp valid_through = Timestamp::Max();
  uint64_t generation = 0;
  // It also aborts unless earlier entries have committed all of these transactions (TX-FOLLOW).
  std::vector<TransactionId> follows = {};

  friend bool operator==(const Commit&, const Commit&) = default;
};

// Phase 1, with t as the prepare timestamp. From now on only the coordinator's outcome ends the
// transaction. It aborts instead if t is above `valid_through`, which is this group's read guard
// and, at the coordinator, includes the limits from elsewhere (TX-READ-GUARD).
struct Prepare {
  TransactionId id;
  Age age;
  GroupId coordinator;
  std::vector<Write> writes = {};
  std::vector<KeyRange> locks = {};  // Exclusive locks other than those on the written keys.
  Timestamp valid_through = Timestamp::Max();
  std::vector<GroupId> participants = {};  // The other written groups; set only at the coordinator.
  // The number of parts staged here, whose keys `locks` covers. If it is wrong, the transaction
  // aborts.
  uint64_t parts = 0;
  std::vector<TransactionId> follows = {};  // As in Commit.

  friend bool operator==(const Prepare&, const Prepare&) = default;
};

// Records a prepared transaction's outcome in the coordinator's group. The first Decide wins. The
// proposer ensures that t is at least the commit timestamp.
struct Decide {
  TransactionId id;
  Outcome outcome;

  friend bool operator==(const Decide&, const Decide&) = default;
};

// Aborts a transaction that was abandoned, or whose outcome was requested before it had one
// (TX-2PC). Has no effect on a transaction that is prepared here.
struct Abort {
  TransactionId id;
  std::string why;  // The reason, as a sentence for the user (TX-WHY).
  std::vector<GroupId> participants = {};

  friend bool operator==(const Abort&, const Abort&) = default;
};

// Applies the coordinator's outcome at a participant. A commit must have been prepared here. The
// proposer ensures that t is at least the commit timestamp, so that the next transaction to lock
// these keys commits above it.
struct Resolve {
  TransactionId id;
  Outcome outcome;
  // The coordinator's group may not have logged the outcome. So this group keeps it until it has
  // delivered it there (TX-EARLY-RELEASE).
  bool early = false;

  friend bool operator==(const Resolve&, const Resolve&) = default;
};

// Several outcomes in one entry, applied in order, all with the entry's timestamp.
struct OutcomeBatch {
  std::vector<Decide> decides;
  std::vector<Resolve> resolves;

  friend bool operator==(const OutcomeBatch&, const OutcomeBatch&) = default;
};

// Records that these transactions' outcomes have reached all their participants.
struct Forget {
  std::vector<TransactionId> ids;

  friend bool operator==(const Forget&, const Forget&) = default;
};

// Discards the outcomes of transactions that began before the mark, once they are delivered.
struct Trim {
  Timestamp forget_begun_before;

  friend bool operator==(const Trim&, const Trim&) = default;
};

// SH-SPLIT: moves the keys from `at` on that are `within` a set to the new shard `child`. Both
// shards get the next generation. A transaction prepared on moved keys becomes prepared in both,
// and this shard forwards its outcome to `child`. Has no effect if the generation differs
// (SH-FENCE).
struct Split {
  uint64_t generation = 0;
  Key at;
  GroupId child;
  // `child` writes only above this timestamp, to honour the leader's promises for these keys.
  Timestamp floor = Timestamp::Min();
  std::string locks = {};  // The open transactions' locks on these keys (TX-BEQUEST).
  KeySet within = {};      // Any set but all keys needs level 4.

  friend bool operator==(const Split&, const Split&) = default;
};

// SH-MERGE, phase 1: the shard offers all its keys to the left shard `to`, which decides. No
// writes are accepted until the Resolve, and a commit leaves this shard without keys. Has no effect
// if the generation differs (SH-FENCE) or keys are already being transferred.
struct Offer {
  TransactionId id;
  Age age;
  uint64_t generation = 0;
  GroupId to;

  friend bool operator==(const Offer&, const Offer&) = default;
};

// SH-MERGE, the decision: the shard takes the keys that the right shard offered. That one
// receives the commit like any participant. Has no effect if either shard differs from the
// command's description (SH-FENCE). The taker is called left and the giver right, wherever their
// keys lie.
struct Merge {
  TransactionId id;
  uint64_t generation = 0;
  GroupId right;
  KeySet right_keys;
  uint64_t right_generation = 0;
  Timestamp offered_at = Timestamp::Min();
  // The slot of the Offer in the right shard's log. Its rows do not change after that slot.
  storage::Slot offered_in = {};

  friend bool operator==(const Merge&, const Merge&) = default;
};

// SH-RANGES: makes two ranges of the one that contains `at`. With `undo`, it makes one of the two
// that touch there. No key changes its shard. Has no effect if the generation differs (SH-FENCE).
struct Divide {
  uint64_t generation = 0;
  Key at;
  bool undo = false;

  friend bool operator==(const Divide&, const Divide&) = default;
};

// TX-DROP: a transaction that deletes all rows of `keys`, at t. Has no effect if the generation
// differs, or if the shard offers its keys.
struct DeleteRange {
  TransactionId id;
  uint64_t generation = 0;
  KeySet keys;

  friend bool operator==(const DeleteRange&, const DeleteRange&) = default;
};

// Ends the replicas of a merged shard. Has no effect while the shard still has keys or outcomes.
struct Close {
  friend bool operator==(const Close&, const Close&) = default;
};

// TX-STAGE: stores a part of an undecided transaction's writes (part.h). No read sees it. Has no
// effect if the transaction is prepared or already has a part with this number.
struct Stage {
  TransactionId id;
  uint64_t number = 0;
  std::string part;
  // The numbers of all parts that are files and have one of its keys, and perhaps more (TX-FILE).
  std::vector<uint64_t> overwrites = {};

  friend bool operator==(const Stage&, const Stage&) = default;
};

// Removes a decided transaction's next part, and writes its rows if the transaction has committed.
// When no part is left, the transaction stops being prepared.
struct Unstage {
  TransactionId id;

  friend bool operator==(const Unstage&, const Unstage&) = default;
};

using ShardCommand =
    std::variant<Commit, Prepare, Decide, Abort, Resolve, OutcomeBatch, Forget, Trim, Split, Offer,
                 Merge, Close, Stage, Unstage, Divide, DeleteRange>;

// A shard's key ranges. Every change increases the generation; 0 is not a valid generation.
struct ShardDescriptor {
  KeySet keys;
  uint64_t generation = 0;

  friend bool operator==(const ShardDescriptor&, const ShardDescriptor&) = default;
};

// The result of applying a command.
struct CommandResult {
  enum class Kind : uint8_t {
    kCommitted,  // The transaction has committed at `timestamp`.
    kAborted,    // The transaction has aborted, for the reason in `why`.
    kPrepared,   // The transaction is prepared at `timestamp`.
    // The transaction began before the Trim mark and has no record, so this command cannot commit
    // it. For a prepared participant this means an abort, because commits are kept until all
    // participants have them. For a client, the outcome can no longer be known.
    kTooOld,
    kWrongRange,  // No effect: the command's keys or generation do not match `descriptor`.
    kDone,        // A command that ends no transaction has succeeded.
  };

  Kind kind = Kind::kDone;
  bool already = false;  // The transaction was in this state before the command.
  Timestamp timestamp = Timestamp::Min();
  std::string why = {};
  ShardDescriptor descriptor = {};

  friend bool operator==(const CommandResult&, const CommandResult&) = default;
};
const char* KindName(CommandResult::Kind kind);
std::ostream& operator<<(std::ostream& out, const CommandResult& result);

// Abort reasons are truncated to this length.
inline constexpr size_t kWhyBytesMax = 1024;

// Serializes a command. CHECKs that its lists are sorted and have no duplicates or overlaps.
std::string EncodeCommand(const ShardCommand& command);
// Returns DATA_LOSS if the bytes are malformed or need a newer version.
absl::StatusOr<ShardCommand> DecodeCommand(absl::string_view bytes);

// Returns the commit timestamp that must pass before the command is applied (TX-COMMIT-WAIT), or
// Min() if it commits nothing. Reads only the command's header.
Timestamp ShownAt(absl::string_view bytes, Timestamp t);
// Whether the command is a Merge. A Merge must start a new batch, because its neighbour may have
// been split off just before.
bool IsMerge(absl::string_view bytes);
// Whether the command is an Unstage, which writes far more than its own size.
bool IsUnstage(absl::string_view bytes);
// Whether the command is a step of an ordinary transaction, or discards outcomes. The others change
// the shard or belong to a large transaction, and no follower lags behind them (PX-LAG).
bool IsRoutine(absl::string_view bytes);

}  // namespace txn

#endif  // TXN_SHARD_COMMANDS_H_

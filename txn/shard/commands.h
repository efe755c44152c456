// The commands in the log of a shard's group, and what each of them comes to.
//
// What counts is the timestamp `t` of a command's log entry, which the group's leader assigned
// (TX-COMMIT-TS), and what the group knows of the transaction when the command's turn comes. Each
// can be proposed again, at any time and in any order: of one transaction the first outcome stands,
// and whoever comes later is told (TX-ONCE).
//
// A transaction that wrote in one group needs a Commit. One that wrote in several has a Prepare in
// each, and with the last of them it has committed. Its coordinator's group says so with a Decide, the
// others with a Resolve, and at last there is a Forget where the Decide was (TX-2PC).
//
// What a Commit rests on was locked in one generation of the shard. 0 stands for any.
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
#include "txn/kernel/outcomes.h"
#include "txn/kernel/prepared_table.h"

namespace txn {

// Lists of writes ascend by key, each key once; lists of locks ascend and do not overlap; lists of
// groups ascend, each group once.

// Commits a transaction that wrote in this group only, at t. If t is above `valid_through`, its
// read locks elsewhere may not have held until then, and it aborts (TX-READ-GUARD).
struct Commit {
  TransactionId id;
  std::vector<Write> writes = {};
  Timestamp valid_through = Timestamp::Max();
  uint64_t generation = 0;

  friend bool operator==(const Commit&, const Commit&) = default;
};

// Phase 1: t is the group's prepare timestamp. From now on only the coordinator's group ends it. If t
// is above `valid_through` it aborts: what it has read in this group may not be guarded any more, nor, at
// the coordinator, what it relies on elsewhere (TX-READ-GUARD).
struct Prepare {
  TransactionId id;
  Age age;
  GroupId coordinator;
  std::vector<Write> writes = {};
  std::vector<KeyRange> locks = {};  // See PreparedTransaction.
  Timestamp valid_through = Timestamp::Max();
  std::vector<GroupId> participants = {};  // All others; known to the coordinator's group only.

  friend bool operator==(const Prepare&, const Prepare&) = default;
};

// The coordinator's group ends what it has prepared. Of several the first one stands. A commit's
// timestamp is not above t (the proposer asks for that).
struct Decide {
  TransactionId id;
  Outcome outcome;

  friend bool operator==(const Decide&, const Decide&) = default;
};

// Ends a transaction that is not prepared here: it was given up, or somebody asks the coordinator's
// group for an outcome, and there is none (TX-2PC). Who is prepared stays so.
struct Abort {
  TransactionId id;
  std::string why;  // A sentence for its user (TX-WHY).
  std::vector<GroupId> participants = {};

  friend bool operator==(const Abort&, const Abort&) = default;
};

// The coordinator's outcome reaches a participant. A commit, whose timestamp is not above t, was
// prepared here. (The proposer asks for a t of at least that timestamp, so that what is locked next
// commits above it.)
struct Resolve {
  TransactionId id;
  Outcome outcome;

  friend bool operator==(const Resolve&, const Resolve&) = default;
};

// Outcomes that nobody waits for, in one entry: the same as one command after the other, all at its timestamp.
struct OutcomeBatch {
  std::vector<Decide> decides;
  std::vector<Resolve> resolves;

  friend bool operator==(const OutcomeBatch&, const OutcomeBatch&) = default;
};

// All participants have the outcomes of these: nobody waits for them any more.
struct Forget {
  std::vector<TransactionId> ids;

  friend bool operator==(const Forget&, const Forget&) = default;
};

// Outcomes of what began earlier are not kept any longer than somebody waits for them.
struct Trim {
  Timestamp forget_begun_before;

  friend bool operator==(const Trim&, const Trim&) = default;
};

// SH-SPLIT: the keys from `at` on are the shard `child` from now on, which begins with the generation that this one
// has then. Transactions that are prepared there are prepared in both, and `child` hears from this shard how they
// end. Nothing happens if the shard is of another generation (SH-FENCE).
struct Split {
  uint64_t generation = 0;
  Key at;
  GroupId child;
  // `child` writes nothing at or below it: the shard's leader has promised that for these keys.
  Timestamp floor = Timestamp::Min();

  friend bool operator==(const Split&, const Split&) = default;
};

// SH-MERGE, phase 1: the shard offers all its keys to `to`, its left neighbour, which decides. Until the Resolve nothing
// is written here; with a commit this shard has no keys any more. Nothing happens if the shard is of another
// generation (SH-FENCE), or gives or takes keys already.
struct Offer {
  TransactionId id;
  Age age;
  uint64_t generation = 0;
  GroupId to;

  friend bool operator==(const Offer&, const Offer&) = default;
};

// SH-MERGE, the decision: the shard takes the keys that its right neighbour has offered. It commits, and the neighbour
// hears of it like any participant; nothing happens if either shard is not what it was taken for (SH-FENCE).
struct Merge {
  TransactionId id;
  uint64_t generation = 0;
  GroupId right;
  KeyRange right_range;
  uint64_t right_generation = 0;
  Timestamp offered_at = Timestamp::Min();
  // From this slot of the neighbour's log on its rows are as they are taken.
  storage::Slot offered_in = {};

  friend bool operator==(const Merge&, const Merge&) = default;
};

// The shard has given its keys away, and nobody can ask for an outcome any more: its replicas end. Nothing happens if that
// is not so.
struct Close {
  friend bool operator==(const Close&, const Close&) = default;
};

using ShardCommand = std::variant<Commit, Prepare, Decide, Abort, Resolve, OutcomeBatch, Forget,
                                  Trim, Split, Offer, Merge, Close>;

// Which keys a group writes. Every change makes the generation grow; 0 is none that ever was.
struct ShardDescriptor {
  KeyRange range;
  uint64_t generation = 0;

  friend bool operator==(const ShardDescriptor&, const ShardDescriptor&) = default;
};

// What a command came to.
struct CommandResult {
  enum class Kind : uint8_t {
    kCommitted,   // The transaction has committed at `timestamp`.
    kAborted,     // It has aborted: `why`.
    kPrepared,    // It is prepared at `timestamp`.
    kTooOld,      // It began before what is forgotten, and nothing is known of it. It has not
                  // committed through this command and never will. To a participant that is still
                  // prepared it means aborted, since commits are kept until all participants have
                  // them; to a client, that the outcome cannot be known any more.
    kWrongRange,  // It writes outside of `descriptor`, or rests on an earlier one. Nothing was done.
    kDone,        // Of commands that end no transaction.
  };

  Kind kind = Kind::kDone;
  bool already = false;  // It was so before this command.
  Timestamp timestamp = Timestamp::Min();
  std::string why = {};
  ShardDescriptor descriptor = {};

  friend bool operator==(const CommandResult&, const CommandResult&) = default;
};
const char* KindName(CommandResult::Kind kind);
std::ostream& operator<<(std::ostream& out, const CommandResult& result);

// A reason is cut to so many bytes.
inline constexpr size_t kWhyBytesMax = 1024;

// CHECKs that the command is as it must be: see above about lists.
std::string EncodeCommand(const ShardCommand& command);
// DATA_LOSS: nothing that EncodeCommand() gives, or something that only a newer version knows.
absl::StatusOr<ShardCommand> DecodeCommand(absl::string_view bytes);

// Until when whoever applies the command waits (TX-COMMIT-WAIT): the timestamp of what it commits.
// Min(): it commits nothing. Looks at the first bytes only.
Timestamp ShownAt(absl::string_view bytes, Timestamp t);
// Whether it is a Merge, which begins a batch: what it takes may only just have been split off.
bool IsMerge(absl::string_view bytes);

}  // namespace txn

#endif  // TXN_SHARD_COMMANDS_H_

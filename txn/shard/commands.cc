#include "txn/shard/commands.h"

#include <algorithm>
#include <type_traits>
#include <utility>

#include "runtime/base/check.h"
#include "runtime/base/status_macros.h"
#include "storage/coding.h"
#include "txn/shard/wire.h"

namespace txn {
namespace {

using wire::Bad;
namespace proto = wire::proto;

// A command starts with a version byte and a tag byte. Tags are never reused. Commands that carry
// outcomes have the commit timestamp next, so commit wait need not parse the message.
constexpr char kVersion = 1;
enum class Tag : char {
  kCommit = 1,
  kPrepare = 2,
  kAbort = 4,
  kForget = 6,
  kTrim = 7,
  kSplit = 8,
  kOffer = 9,
  kMerge = 10,
  kClose = 11,
  kDecide = 13,
  kResolve = 14,
  kOutcomeBatch = 15,
  kStage = 16,
  kUnstage = 17,
  kDivide = 18,
  kDeleteRange = 19,
};
constexpr size_t kHeadBytes = 2;
constexpr size_t kTimeBytes = 8;

template <typename Proto>
std::string Finish(Tag tag, const Proto& message) {
  std::string bytes{kVersion, static_cast<char>(tag)};
  CHECK(message.AppendToString(&bytes));
  return bytes;
}

// `committed` is the highest commit timestamp in the command, or Min() if there is none.
template <typename Proto>
std::string Finish(Tag tag, Timestamp committed, const Proto& message) {
  std::string bytes{kVersion, static_cast<char>(tag)};
  storage::AppendFixed64(static_cast<uint64_t>(committed.nanoseconds()), &bytes);
  CHECK(message.AppendToString(&bytes));
  return bytes;
}

Timestamp TakeTime(absl::string_view* message) {
  const uint64_t time = storage::Decoder(*message).TakeFixed64();
  message->remove_prefix(kTimeBytes);
  return Timestamp(static_cast<int64_t>(time));
}

// --- Encode() and Decode() for each command ---

std::string Encode(const Commit& commit) {
  CHECK(wire::InOrder(commit.writes));
  proto::Commit head;
  wire::Encode(commit.id, head.mutable_id());
  std::string bytes = Finish(Tag::kCommit, head);
  proto::Commit out;
  out.set_valid_through(commit.valid_through.nanoseconds());
  out.set_generation(commit.generation);
  wire::Encode(commit.follows, out.mutable_follows());
  bytes.reserve(bytes.size() + wire::SizeOfWritesOfCommit(commit.writes) + out.ByteSizeLong());
  wire::AppendWritesOfCommit(commit.writes, &bytes);
  CHECK(out.AppendToString(&bytes));
  return bytes;
}

absl::StatusOr<ShardCommand> ParseCommit(absl::string_view bytes) {
  std::string rest;
  ASSIGN_OR_RETURN(std::vector<Write> writes, wire::TakeWritesOfCommit(bytes, &rest));
  ASSIGN_OR_RETURN(const proto::Commit in, wire::Parse<proto::Commit>(rest));
  return Commit{.id = wire::Decode(in.id()),
                .writes = std::move(writes),
                .valid_through = Timestamp(in.valid_through()),
                .generation = in.generation(),
                .follows = wire::Decode(in.follows())};
}

std::string Encode(const Prepare& prepare) {
  CHECK(wire::InOrder(prepare.writes) && wire::InOrder(prepare.locks) &&
        wire::InOrder(prepare.participants));
  CHECK(prepare.coordinator != GroupId());
  proto::Prepare out;
  wire::Encode(prepare, &out);
  return Finish(Tag::kPrepare, out);
}

absl::StatusOr<ShardCommand> Decode(proto::Prepare* in) { return wire::Decode(in); }

// Encodes a Decide or a Resolve.
template <typename Command, typename Proto>
void EncodeOutcome(const Command& command, Proto* out) {
  wire::Encode(command.id, out->mutable_id());
  wire::Encode(command.outcome, out->mutable_outcome());
  if constexpr (std::is_same_v<Command, Resolve>) out->set_early(command.early);
}

template <typename Command>
Timestamp CommittedAt(const Command& command) {
  return command.outcome.committed.value_or(Timestamp::Min());
}
Timestamp CommittedAt(const OutcomeBatch& outcomes) {
  Timestamp last = Timestamp::Min();
  for (const Decide& one : outcomes.decides) last = std::max(last, CommittedAt(one));
  for (const Resolve& one : outcomes.resolves) last = std::max(last, CommittedAt(one));
  return last;
}

std::string Encode(const Decide& decide) {
  proto::Decide out;
  EncodeOutcome(decide, &out);
  return Finish(Tag::kDecide, CommittedAt(decide), out);
}

template <typename Command, typename Proto>
absl::StatusOr<Command> DecodeOutcome(const Proto& in) {
  if (!in.has_outcome()) return Bad("nothing is said of how it ended");
  Command command{wire::Decode(in.id()), wire::Decode(in.outcome())};
  if constexpr (std::is_same_v<Command, Resolve>) command.early = in.early();
  return command;
}

absl::StatusOr<Decide> Decode(const proto::Decide& in) { return DecodeOutcome<Decide>(in); }

std::string Encode(const Abort& abort) {
  CHECK(wire::InOrder(abort.participants));
  proto::Abort out;
  wire::Encode(abort.id, out.mutable_id());
  out.set_why(abort.why.substr(0, kWhyBytesMax));
  wire::Encode(abort.participants, out.mutable_participants());
  return Finish(Tag::kAbort, out);
}

absl::StatusOr<ShardCommand> Decode(proto::Abort* in) {
  Abort abort{.id = wire::Decode(in->id()), .why = std::move(*in->mutable_why())};
  ASSIGN_OR_RETURN(abort.participants, wire::Decode(in->participants()));
  return abort;
}

std::string Encode(const Resolve& resolve) {
  proto::Resolve out;
  EncodeOutcome(resolve, &out);
  return Finish(Tag::kResolve, CommittedAt(resolve), out);
}

absl::StatusOr<Resolve> Decode(const proto::Resolve& in) { return DecodeOutcome<Resolve>(in); }

std::string Encode(const OutcomeBatch& outcomes) {
  proto::OutcomeBatch out;
  for (const Decide& one : outcomes.decides) EncodeOutcome(one, out.add_decides());
  for (const Resolve& one : outcomes.resolves) EncodeOutcome(one, out.add_resolves());
  return Finish(Tag::kOutcomeBatch, CommittedAt(outcomes), out);
}

absl::StatusOr<OutcomeBatch> Decode(const proto::OutcomeBatch& in) {
  OutcomeBatch outcomes;
  for (const proto::Decide& one : in.decides()) {
    ASSIGN_OR_RETURN(outcomes.decides.emplace_back(), Decode(one));
  }
  for (const proto::Resolve& one : in.resolves()) {
    ASSIGN_OR_RETURN(outcomes.resolves.emplace_back(), Decode(one));
  }
  return outcomes;
}

std::string Encode(const Forget& forget) {
  proto::Forget out;
  wire::Encode(forget.ids, out.mutable_ids());
  return Finish(Tag::kForget, out);
}

absl::StatusOr<ShardCommand> Decode(proto::Forget* in) { return Forget{wire::Decode(in->ids())}; }

std::string Encode(const Trim& trim) {
  proto::Trim out;
  out.set_forget_begun_before(trim.forget_begun_before.nanoseconds());
  return Finish(Tag::kTrim, out);
}

absl::StatusOr<ShardCommand> Decode(proto::Trim* in) {
  return Trim{Timestamp(in->forget_begun_before())};
}

std::string Encode(const Split& split) {
  CHECK(split.child != GroupId() && split.generation > 0);
  proto::Split out;
  out.set_generation(split.generation);
  out.set_at(split.at);
  out.set_child(split.child.value());
  out.set_floor(split.floor.nanoseconds());
  out.set_locks(split.locks);
  if (split.within != KeySet("", "")) wire::Encode(split.within, out.mutable_within());
  return Finish(Tag::kSplit, out);
}

absl::StatusOr<ShardCommand> Decode(proto::Split* in) {
  if (in->child() == 0 || in->generation() == 0) return Bad("a split without numbers");
  ASSIGN_OR_RETURN(KeySet within, wire::Decode(in->within()));
  return Split{.generation = in->generation(),
               .at = std::move(*in->mutable_at()),
               .child = GroupId(in->child()),
               .floor = Timestamp(in->floor()),
               .locks = std::move(*in->mutable_locks()),
               .within = std::move(within)};
}

std::string Encode(const Offer& offer) {
  CHECK(offer.to != GroupId() && offer.generation > 0);
  proto::Offer out;
  wire::Encode(offer.id, out.mutable_id());
  wire::Encode(offer.age, out.mutable_age());
  out.set_generation(offer.generation);
  out.set_to(offer.to.value());
  return Finish(Tag::kOffer, out);
}

absl::StatusOr<ShardCommand> Decode(proto::Offer* in) {
  if (in->to() == 0 || in->generation() == 0) return Bad("an offer without numbers");
  return Offer{.id = wire::Decode(in->id()),
               .age = wire::Decode(in->age()),
               .generation = in->generation(),
               .to = GroupId(in->to())};
}

std::string Encode(const Merge& merge) {
  CHECK(merge.right != GroupId() && merge.generation > 0 && merge.right_generation > 0);
  proto::Merge out;
  wire::Encode(merge.id, out.mutable_id());
  out.set_generation(merge.generation);
  out.set_right(merge.right.value());
  wire::Encode(merge.right_keys, out.mutable_right_keys());
  out.set_right_generation(merge.right_generation);
  out.set_offered_at(merge.offered_at.nanoseconds());
  out.set_offered_in(merge.offered_in.value());
  return Finish(Tag::kMerge, out);
}

absl::StatusOr<ShardCommand> Decode(proto::Merge* in) {
  if (in->right() == 0 || in->generation() == 0 || in->right_generation() == 0) {
    return Bad("a merge without numbers");
  }
  ASSIGN_OR_RETURN(KeySet keys, wire::Decode(in->right_keys()));
  return Merge{.id = wire::Decode(in->id()),
               .generation = in->generation(),
               .right = GroupId(in->right()),
               .right_keys = std::move(keys),
               .right_generation = in->right_generation(),
               .offered_at = Timestamp(in->offered_at()),
               .offered_in = storage::Slot(in->offered_in())};
}

std::string Encode(const Divide& divide) {
  proto::Divide out;
  out.set_generation(divide.generation);
  out.set_at(divide.at);
  out.set_undo(divide.undo);
  return Finish(Tag::kDivide, out);
}

absl::StatusOr<ShardCommand> Decode(proto::Divide* in) {
  return Divide{in->generation(), std::move(*in->mutable_at()), in->undo()};
}

std::string Encode(const DeleteRange& deletion) {
  CHECK(deletion.generation > 0);
  proto::DeleteRange out;
  wire::Encode(deletion.id, out.mutable_id());
  out.set_generation(deletion.generation);
  wire::Encode(deletion.keys, out.mutable_keys());
  return Finish(Tag::kDeleteRange, out);
}

absl::StatusOr<ShardCommand> Decode(proto::DeleteRange* in) {
  // An absent set would read as all keys.
  if (in->generation() == 0 || !in->has_keys()) return Bad("a deletion without its range");
  ASSIGN_OR_RETURN(KeySet keys, wire::Decode(in->keys()));
  return DeleteRange{wire::Decode(in->id()), in->generation(), std::move(keys)};
}

std::string Encode(const Close&) { return Finish(Tag::kClose, proto::Close()); }

absl::StatusOr<ShardCommand> Decode(proto::Close*) { return Close(); }

std::string Encode(const Stage& stage) {
  proto::Stage out;
  wire::Encode(stage.id, out.mutable_id());
  out.set_number(stage.number);
  out.set_part(stage.part);
  out.mutable_overwrites()->Add(stage.overwrites.begin(), stage.overwrites.end());
  return Finish(Tag::kStage, out);
}

absl::StatusOr<ShardCommand> Decode(proto::Stage* in) {
  return Stage{wire::Decode(in->id()),
               in->number(),
               std::move(*in->mutable_part()),
               {in->overwrites().begin(), in->overwrites().end()}};
}

std::string Encode(const Unstage& unstage) {
  proto::Unstage out;
  wire::Encode(unstage.id, out.mutable_id());
  return Finish(Tag::kUnstage, out);
}

absl::StatusOr<ShardCommand> Decode(proto::Unstage* in) { return Unstage{wire::Decode(in->id())}; }

template <typename Proto>
absl::StatusOr<ShardCommand> ParseAndDecode(absl::string_view bytes) {
  ASSIGN_OR_RETURN(Proto in, wire::Parse<Proto>(bytes));
  return Decode(&in);
}

template <typename Proto>
absl::StatusOr<ShardCommand> ParseOutcome(absl::string_view bytes) {
  if (bytes.size() < kTimeBytes) return Bad("an outcome without a time");
  const Timestamp time = TakeTime(&bytes);
  ASSIGN_OR_RETURN(const Proto in, wire::Parse<Proto>(bytes));
  ASSIGN_OR_RETURN(auto command, Decode(in));
  if (CommittedAt(command) != time) return Bad("an outcome that does not fit to its time");
  return command;
}

}  // namespace

const char* KindName(CommandResult::Kind kind) {
  switch (kind) {
    case CommandResult::Kind::kCommitted:
      return "committed";
    case CommandResult::Kind::kAborted:
      return "aborted";
    case CommandResult::Kind::kPrepared:
      return "prepared";
    case CommandResult::Kind::kTooOld:
      return "too old";
    case CommandResult::Kind::kWrongRange:
      return "wrong range";
    case CommandResult::Kind::kDone:
      return "done";
  }
  return "?";
}

std::ostream& operator<<(std::ostream& out, const CommandResult& result) {
  out << (result.already ? "already " : "") << KindName(result.kind);
  if (result.timestamp != Timestamp::Min()) out << " at " << result.timestamp;
  if (!result.why.empty()) out << ": " << result.why;
  return out;
}

std::string EncodeCommand(const ShardCommand& command) {
  return std::visit([](const auto& one) { return Encode(one); }, command);
}

absl::StatusOr<ShardCommand> DecodeCommand(absl::string_view bytes) {
  if (bytes.size() < kHeadBytes) return Bad("a command without its head");
  if (bytes[0] != kVersion) {
    return absl::DataLossError(absl::StrCat(
        "a command of version ", static_cast<int>(bytes[0]),
        ", which only a newer program knows; this one knows version ", static_cast<int>(kVersion)));
  }
  const absl::string_view message = bytes.substr(kHeadBytes);
  switch (static_cast<Tag>(bytes[1])) {
    case Tag::kCommit:
      return ParseCommit(message);
    case Tag::kPrepare:
      return ParseAndDecode<proto::Prepare>(message);
    case Tag::kDecide:
      return ParseOutcome<proto::Decide>(message);
    case Tag::kAbort:
      return ParseAndDecode<proto::Abort>(message);
    case Tag::kResolve:
      return ParseOutcome<proto::Resolve>(message);
    case Tag::kOutcomeBatch:
      return ParseOutcome<proto::OutcomeBatch>(message);
    case Tag::kForget:
      return ParseAndDecode<proto::Forget>(message);
    case Tag::kTrim:
      return ParseAndDecode<proto::Trim>(message);
    case Tag::kSplit:
      return ParseAndDecode<proto::Split>(message);
    case Tag::kOffer:
      return ParseAndDecode<proto::Offer>(message);
    case Tag::kMerge:
      return ParseAndDecode<proto::Merge>(message);
    case Tag::kDivide:
      return ParseAndDecode<proto::Divide>(message);
    case Tag::kDeleteRange:
      return ParseAndDecode<proto::DeleteRange>(message);
    case Tag::kClose:
      return ParseAndDecode<proto::Close>(message);
    case Tag::kStage:
      return ParseAndDecode<proto::Stage>(message);
    case Tag::kUnstage:
      return ParseAndDecode<proto::Unstage>(message);
  }
  return absl::DataLossError(absl::StrCat("a command of kind ", static_cast<int>(bytes[1]),
                                          ", which only another version of the program knows"));
}

Timestamp ShownAt(absl::string_view bytes, Timestamp t) {
  if (bytes.size() < kHeadBytes || bytes[0] != kVersion) return Timestamp::Min();
  switch (static_cast<Tag>(bytes[1])) {
    case Tag::kCommit:
    case Tag::kMerge:
    case Tag::kDeleteRange:
      return t;
    case Tag::kDecide:
    case Tag::kResolve:
    case Tag::kOutcomeBatch:
      bytes.remove_prefix(kHeadBytes);
      return bytes.size() < kTimeBytes ? Timestamp::Min() : TakeTime(&bytes);
    default:
      return Timestamp::Min();
  }
}

bool IsMerge(absl::string_view bytes) {
  return bytes.size() >= kHeadBytes && bytes[0] == kVersion &&
         static_cast<Tag>(bytes[1]) == Tag::kMerge;
}

bool IsUnstage(absl::string_view bytes) {
  return bytes.size() >= kHeadBytes && bytes[0] == kVersion &&
         static_cast<Tag>(bytes[1]) == Tag::kUnstage;
}

bool IsRoutine(absl::string_view bytes) {
  if (bytes.size() < kHeadBytes || bytes[0] != kVersion) return false;
  switch (static_cast<Tag>(bytes[1])) {
    case Tag::kCommit:
    case Tag::kPrepare:
    case Tag::kDecide:
    case Tag::kAbort:
    case Tag::kResolve:
    case Tag::kOutcomeBatch:
    case Tag::kForget:
    case Tag::kTrim:
      return true;
    default:
      return false;
  }
}

}  // namespace txn

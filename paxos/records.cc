#include "paxos/records.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "paxos/codec.h"
#include "paxos/paxos.pb.h"
#include "runtime/base/status_macros.h"
#include "storage/store/store.h"

namespace paxos {
namespace {

absl::Status NotA(absl::string_view what) {
  return absl::DataLossError(absl::StrCat("bytes that are no ", what));
}

template <typename Proto>
absl::StatusOr<Proto> Parse(absl::string_view bytes, absl::string_view what) {
  Proto proto;
  if (bytes.size() > (size_t{1} << 30) ||
      !proto.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    return NotA(what);
  }
  return proto;
}

}  // namespace

std::string EncodeGroupMeta(const HardState& hard_state, const Founding* founding) {
  wire::GroupMeta meta;
  meta.set_self(hard_state.self.value());
  EncodeBallot(hard_state.promised, meta.mutable_promised());
  const Vote& vote = hard_state.vote;
  meta.mutable_vote()->set_holder(vote.holder.value());
  EncodeBallot(vote.ballot, meta.mutable_vote()->mutable_ballot());
  meta.mutable_vote()->set_held_until(vote.held_until.nanoseconds());
  meta.mutable_vote()->set_expiry(vote.expiry.nanoseconds());
  meta.set_ceiling(hard_state.ceiling.nanoseconds());
  EncodeConfiguration(hard_state.configuration, meta.mutable_configuration());
  meta.set_configuration_slot(hard_state.configuration_slot.value());
  meta.set_witness(hard_state.witness);
  if (founding != nullptr) {
    EncodeConfiguration(founding->configuration, meta.mutable_founding());
    meta.set_parent(founding->parent.value());
    meta.set_parent_slot(founding->parent_slot.value());
  }
  return meta.SerializeAsString();
}

std::string EncodeEndedMeta(bool over) {
  wire::GroupMeta meta;
  meta.set_ended(true);
  meta.set_over(over);
  return meta.SerializeAsString();
}

std::string EncodeArrivingMeta() {
  wire::GroupMeta meta;
  meta.set_ended(true);
  meta.set_arriving(true);
  return meta.SerializeAsString();
}

absl::StatusOr<GroupMeta> DecodeGroupMeta(absl::string_view bytes) {
  ASSIGN_OR_RETURN(const wire::GroupMeta in, Parse<wire::GroupMeta>(bytes, "group's metadata"));
  GroupMeta meta;
  meta.ended = in.ended();
  meta.over = in.over();
  meta.arriving = in.arriving();
  if (meta.ended) return meta;
  HardState& state = meta.hard_state;
  state.self = ReplicaId(in.self());
  if (state.self == ReplicaId()) return NotA("group's metadata: no replica");
  ASSIGN_OR_RETURN(state.promised, DecodeBallot(in.promised()));
  state.vote.holder = ReplicaId(in.vote().holder());
  ASSIGN_OR_RETURN(state.vote.ballot, DecodeBallot(in.vote().ballot()));
  state.vote.held_until = Timestamp(in.vote().held_until());
  state.vote.expiry = Timestamp(in.vote().expiry());
  state.ceiling = Timestamp(in.ceiling());
  ASSIGN_OR_RETURN(state.configuration, DecodeConfiguration(in.configuration()));
  ASSIGN_OR_RETURN(state.configuration_slot, DecodeSlot(in.configuration_slot()));
  state.witness = in.witness();
  if (in.has_founding()) {
    Founding founding;
    ASSIGN_OR_RETURN(founding.configuration, DecodeConfiguration(in.founding()));
    founding.parent = storage::GroupId(in.parent());
    ASSIGN_OR_RETURN(founding.parent_slot, DecodeSlot(in.parent_slot()));
    meta.founding = std::make_shared<const Founding>(std::move(founding));
  }
  return meta;
}

std::string EncodeGivenVotes(const GivenVotes& given) {
  wire::GivenVotes out;
  out.set_held_until(given.held_until.nanoseconds());
  out.set_expiry(given.expiry.nanoseconds());
  out.set_unsaved_length_ns(given.unsaved_length.count());
  out.set_only_lease(given.only_lease);
  return out.SerializeAsString();
}

absl::StatusOr<GivenVotes> DecodeGivenVotes(absl::string_view bytes) {
  ASSIGN_OR_RETURN(const wire::GivenVotes in, Parse<wire::GivenVotes>(bytes, "votes given"));
  const Duration unsaved_length(in.unsaved_length_ns());
  if (unsaved_length < Duration(0) || unsaved_length > kLengthMax) return NotA("votes given");
  return GivenVotes{Timestamp(in.held_until()), Timestamp(in.expiry()), unsaved_length,
                    in.only_lease()};
}

std::string EncodeLogEntry(const AcceptedEntry& accepted) {
  wire::LogEntry entry;
  EncodeBallot(accepted.ballot, entry.mutable_ballot());
  EncodeEntry(accepted.entry, entry.mutable_entry());
  return entry.SerializeAsString();
}

absl::StatusOr<AcceptedEntry> DecodeLogEntry(Slot slot, absl::string_view bytes) {
  ASSIGN_OR_RETURN(wire::LogEntry in, Parse<wire::LogEntry>(bytes, "log entry"));
  if (slot == Slot(0)) return NotA("log entry: there is no slot 0");
  AcceptedEntry accepted;
  ASSIGN_OR_RETURN(accepted.slot, DecodeSlot(slot.value()));
  ASSIGN_OR_RETURN(accepted.ballot, DecodeBallot(in.ballot()));
  ASSIGN_OR_RETURN(accepted.entry, DecodeEntry(in.mutable_entry()));
  return accepted;
}

AppliedState WithoutRows(AppliedState state) {
  state.keys = storage::KeySet::None(state.keys.span().start);
  return state;
}

std::string EncodeAppliedState(const AppliedState& state) {
  wire::AppliedState out;
  out.set_slot(state.slot.value());
  out.set_timestamp(state.timestamp.nanoseconds());
  EncodeConfiguration(state.configuration, out.mutable_configuration());
  out.set_configuration_slot(state.configuration_slot.value());
  out.mutable_keys()->set_start(state.keys.span().start);
  out.mutable_keys()->set_end(state.keys.span().end);
  out.mutable_keys()->set_inner(state.keys.EncodeInner());
  out.set_witness(state.witness);
  return out.SerializeAsString();
}

absl::StatusOr<AppliedState> DecodeAppliedState(absl::string_view bytes) {
  ASSIGN_OR_RETURN(const wire::AppliedState in, Parse<wire::AppliedState>(bytes, "applied state"));
  AppliedState state;
  ASSIGN_OR_RETURN(state.slot, DecodeSlot(in.slot()));
  state.timestamp = Timestamp(in.timestamp());
  ASSIGN_OR_RETURN(state.configuration, DecodeConfiguration(in.configuration()));
  ASSIGN_OR_RETURN(state.configuration_slot, DecodeSlot(in.configuration_slot()));
  if (state.configuration_slot > state.slot) return NotA("applied state: a later configuration");
  const wire::KeySet& keys = in.keys();
  ASSIGN_OR_RETURN(state.keys, storage::KeySet::Decode({keys.start(), keys.end()}, keys.inner()));
  state.witness = in.witness();
  return state;
}

absl::StatusOr<storage::KeySet> KeysOf(const storage::StoredGroup& stored) {
  if (stored.install) return stored.install->keys;
  if (stored.applied.empty()) return storage::KeySet::None();
  ASSIGN_OR_RETURN(AppliedState state, DecodeAppliedState(stored.applied));
  return std::move(state.keys);
}

std::string ChildKey(storage::GroupId group) {
  std::string key = "\xff";
  for (int shift = 56; shift >= 0; shift -= 8) {
    key.push_back(static_cast<char>(group.value() >> shift));
  }
  return key;
}

storage::KeyRange ChildKeys() { return {"\xff", ""}; }

std::string EncodeChild(const Child& child) {
  wire::Child out;
  out.set_group(child.group.value());
  out.set_slot(child.slot.value());
  out.set_floor(child.floor.nanoseconds());
  EncodeConfiguration(child.configuration, out.mutable_configuration());
  return out.SerializeAsString();
}

absl::StatusOr<Child> DecodeChild(absl::string_view bytes) {
  ASSIGN_OR_RETURN(const wire::Child in, Parse<wire::Child>(bytes, "child of a group"));
  Child child{.group = storage::GroupId(in.group()),
              .slot = {},
              .floor = Timestamp(in.floor()),
              .configuration = {}};
  if (child.group == storage::GroupId()) return NotA("child of a group: it has no number");
  ASSIGN_OR_RETURN(child.slot, DecodeSlot(in.slot()));
  ASSIGN_OR_RETURN(child.configuration, DecodeConfiguration(in.configuration()));
  return child;
}

}  // namespace paxos

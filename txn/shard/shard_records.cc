#include "txn/shard/shard_records.h"

#include <utility>

#include "runtime/base/status_macros.h"
#include "txn/shard/wire.h"

namespace txn {
namespace {

namespace proto = wire::proto;

std::string KeyOf(char kind, const TransactionId& id) {
  std::string key(1, kind);
  AppendTransactionId(id, &key);
  return key;
}

}  // namespace

std::string OutcomeKey(const TransactionId& id) { return KeyOf('o', id); }
std::string OutcomePageKey(const TransactionId& last) { return KeyOf('k', last); }
std::string PreparedKey(const TransactionId& id) { return KeyOf('p', id); }
std::string WaitingKey(const TransactionId& id) { return KeyOf('w', id); }

std::string StagedKey(const TransactionId& id) { return KeyOf('s', id); }

std::string PartKey(const TransactionId& id, uint64_t number) {
  std::string key = KeyOf('x', id);
  for (int i = 7; i >= 0; --i) key.push_back(static_cast<char>(number >> (8 * i)));
  return key;
}

uint64_t NumberOfPartKey(absl::string_view key) {
  uint64_t number = 0;
  for (const char byte : key.substr(1 + kTransactionIdBytes)) {
    number = number << 8 | static_cast<uint8_t>(byte);
  }
  return number;
}

KeyRange StagedKeys() { return {"s", "t"}; }
KeyRange PreparedKeys() { return {"p", "q"}; }
KeyRange WaitingKeys() { return {"w", "x"}; }
KeyRange OutcomeKeys(const TransactionId& from, const TransactionId& before) {
  return {OutcomeKey(from), OutcomeKey(before)};
}
KeyRange OutcomePageKeys(const TransactionId& from) { return {OutcomePageKey(from), "l"}; }

absl::StatusOr<TransactionId> IdOfKey(absl::string_view key) {
  if (key.empty()) return wire::Bad("an empty key");
  return DecodeTransactionId(key.substr(1));
}

std::string EncodeShardMeta(const ShardMeta& meta) {
  proto::ShardRecord out;
  wire::Encode(meta.descriptor.keys, out.mutable_keys());
  out.set_generation(meta.descriptor.generation);
  out.set_forgotten_before(meta.marks.forgotten_before.nanoseconds());
  wire::Encode(meta.marks.swept_before, out.mutable_swept_before());
  wire::Encode(meta.marks.newest, out.mutable_newest_outcome());
  out.set_closed(meta.closed);
  if (meta.repaired_through) out.set_repaired_through(meta.repaired_through->nanoseconds());
  return out.SerializeAsString();
}

absl::StatusOr<ShardMeta> DecodeShardMeta(absl::string_view bytes) {
  ASSIGN_OR_RETURN(const proto::ShardRecord in, wire::Parse<proto::ShardRecord>(bytes));
  ShardMeta meta;
  ASSIGN_OR_RETURN(meta.descriptor.keys, wire::Decode(in.keys()));
  meta.descriptor.generation = in.generation();
  if (meta.descriptor.generation == 0) return wire::Bad("a shard without a generation");
  meta.marks = {.forgotten_before = Timestamp(in.forgotten_before()),
                .swept_before = wire::Decode(in.swept_before()),
                .newest = wire::Decode(in.newest_outcome())};
  meta.closed = in.closed();
  if (in.has_repaired_through()) meta.repaired_through = Timestamp(in.repaired_through());
  return meta;
}

std::string EncodeOutcome(const Outcome& outcome) {
  proto::Outcome out;
  wire::Encode(outcome, &out);
  return out.SerializeAsString();
}

absl::StatusOr<Outcome> DecodeOutcome(absl::string_view bytes) {
  ASSIGN_OR_RETURN(const proto::Outcome in, wire::Parse<proto::Outcome>(bytes));
  return wire::Decode(in);
}

std::string EncodePrepared(const PreparedTransaction& prepared) {
  proto::PreparedRecord out;
  const Prepare command{.id = prepared.id,
                        .age = prepared.age,
                        .coordinator = prepared.coordinator,
                        .writes = prepared.writes,
                        .locks = prepared.locks,
                        .valid_through = prepared.valid_through,
                        .participants = prepared.participants,
                        .parts = prepared.parts};
  wire::Encode(command, out.mutable_command());
  out.set_timestamp(prepared.timestamp.nanoseconds());
  out.set_offers_keys(prepared.offers_keys);
  if (prepared.committed) out.set_committed(prepared.committed->nanoseconds());
  return out.SerializeAsString();
}

absl::StatusOr<PreparedTransaction> DecodePrepared(absl::string_view bytes) {
  ASSIGN_OR_RETURN(proto::PreparedRecord in, wire::Parse<proto::PreparedRecord>(bytes));
  ASSIGN_OR_RETURN(Prepare command, wire::Decode(in.mutable_command()));
  std::optional<Timestamp> committed;
  if (in.has_committed()) committed = Timestamp(in.committed());
  return PreparedTransaction{.id = command.id,
                             .age = command.age,
                             .timestamp = Timestamp(in.timestamp()),
                             .coordinator = command.coordinator,
                             .writes = std::move(command.writes),
                             .locks = std::move(command.locks),
                             .valid_through = command.valid_through,
                             .participants = std::move(command.participants),
                             .offers_keys = in.offers_keys(),
                             .parts = command.parts,
                             .committed = committed};
}

std::string EncodeWaiting(const std::vector<GroupId>& groups) {
  proto::WaitingRecord out;
  wire::Encode(groups, out.mutable_participants());
  return out.SerializeAsString();
}

absl::StatusOr<std::vector<GroupId>> DecodeWaiting(absl::string_view bytes) {
  ASSIGN_OR_RETURN(const proto::WaitingRecord in, wire::Parse<proto::WaitingRecord>(bytes));
  return wire::Decode(in.participants());
}

}  // namespace txn

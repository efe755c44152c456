#include "txn/shard/wire.h"

#include <algorithm>
#include <functional>
#include <string>
#include <utility>

#include "runtime/base/status_macros.h"
#include "storage/coding.h"

namespace txn::wire {
namespace {

// A field of a protocol buffer starts with a tag: its number, and three bits for its encoding.
constexpr uint64_t kVarintField = 0;
constexpr uint64_t kFixed64Field = 1;
constexpr uint64_t kBytesField = 2;
constexpr uint64_t kFixed32Field = 5;
constexpr char kWritesTag = proto::Commit::kWritesFieldNumber << 3 | kBytesField;
constexpr char kKeyTag = proto::Write::kKeyFieldNumber << 3 | kBytesField;
constexpr char kValueTag = proto::Write::kValueFieldNumber << 3 | kBytesField;

size_t SizeOfBytesField(size_t bytes) {
  size_t size = 2 + bytes;
  for (; bytes >= 0x80; bytes >>= 7) ++size;
  return size;
}

size_t SizeOfWrite(const Write& write) {
  const size_t key = SizeOfBytesField(write.key.size());
  return write.value ? key + SizeOfBytesField(write.value->size()) : key;
}

// Calls `visit(tag, content, field)` for each field. Only a field of bytes has a `content`. Returns
// false if the message is malformed.
template <typename Visit>
bool ForEachField(absl::string_view message, Visit visit) {
  for (storage::Decoder in(message); !in.at_end();) {
    const absl::string_view from = in.rest();
    const uint64_t tag = in.TakeVarint();
    absl::string_view content;
    switch (tag & 7) {
      case kVarintField:
        in.TakeVarint();
        break;
      case kFixed64Field:
        in.TakeFixed64();
        break;
      case kBytesField:
        content = in.TakeBytes();
        break;
      case kFixed32Field:
        in.TakeFixed32();
        break;
      default:
        return false;
    }
    if (in.failed() || tag >> 3 == 0) return false;
    visit(tag, content, from.substr(0, from.size() - in.rest().size()));
  }
  return true;
}

}  // namespace

bool InOrder(const std::vector<Write>& writes) {
  return std::adjacent_find(writes.begin(), writes.end(), [](const Write& a, const Write& b) {
           return a.key >= b.key;
         }) == writes.end();
}

bool InOrder(const std::vector<KeyRange>& locks) {
  if (std::any_of(locks.begin(), locks.end(), [](const KeyRange& one) { return one.empty(); })) {
    return false;
  }
  return std::adjacent_find(locks.begin(), locks.end(), [](const KeyRange& a, const KeyRange& b) {
           return a.end.empty() || a.end > b.start;
         }) == locks.end();
}

bool InOrder(const std::vector<GroupId>& groups) {
  if (!groups.empty() && groups.front() == GroupId()) return false;
  return std::adjacent_find(groups.begin(), groups.end(), std::greater_equal<>()) == groups.end();
}

void Encode(const TransactionId& id, proto::TransactionId* out) {
  out->set_begun(id.begun.nanoseconds());
  out->set_gateway(id.gateway.value());
  out->set_sequence(id.sequence);
}

TransactionId Decode(const proto::TransactionId& in) {
  return {Timestamp(in.begun()), NodeId(in.gateway()), in.sequence()};
}

void Encode(const std::vector<TransactionId>& ids, TransactionIds* out) {
  for (const TransactionId& id : ids) Encode(id, out->Add());
}

std::vector<TransactionId> Decode(const TransactionIds& in) {
  std::vector<TransactionId> ids;
  ids.reserve(static_cast<size_t>(in.size()));
  for (const proto::TransactionId& id : in) ids.push_back(Decode(id));
  return ids;
}

void Encode(const Age& age, proto::Age* out) {
  out->set_first_begun(age.first_begun.nanoseconds());
  Encode(age.first, out->mutable_first());
}

Age Decode(const proto::Age& in) { return {Timestamp(in.first_begun()), Decode(in.first())}; }

void Encode(const KeyRange& range, proto::KeyRange* out) {
  out->set_start(range.start);
  out->set_end(range.end);
}

KeyRange Decode(const proto::KeyRange& in) { return {in.start(), in.end()}; }

void Encode(const KeySet& keys, proto::KeySet* out) {
  out->set_start(keys.span().start);
  out->set_end(keys.span().end);
  out->set_inner(keys.EncodeInner());
}

absl::StatusOr<KeySet> Decode(const proto::KeySet& in) {
  return KeySet::Decode({in.start(), in.end()}, in.inner());
}

void Encode(const Outcome& outcome, proto::Outcome* out) {
  if (outcome.committed) {
    out->set_committed(outcome.committed->nanoseconds());
  } else {
    out->set_why(outcome.why.substr(0, kWhyBytesMax));
  }
}

Outcome Decode(const proto::Outcome& in) {
  if (in.has_committed()) return Outcome::Committed(Timestamp(in.committed()));
  return Outcome::Aborted(in.why());
}

void Encode(const std::vector<GroupId>& groups, Groups* out) {
  for (const GroupId group : groups) out->Add(group.value());
}

absl::StatusOr<std::vector<GroupId>> Decode(const Groups& in) {
  std::vector<GroupId> groups;
  groups.reserve(static_cast<size_t>(in.size()));
  for (const uint64_t group : in) groups.emplace_back(group);
  if (!InOrder(groups)) return Bad("groups out of order");
  return groups;
}

void Encode(const std::vector<Write>& writes, Writes* out) {
  out->Reserve(static_cast<int>(writes.size()));
  for (const Write& write : writes) {
    proto::Write& one = *out->Add();
    one.set_key(write.key);
    if (write.value) one.set_value(*write.value);
    if (write.columns != kAllColumns) one.set_columns(write.columns);
  }
}

absl::StatusOr<std::vector<Write>> Decode(Writes* in) {
  std::vector<Write> writes;
  writes.reserve(static_cast<size_t>(in->size()));
  for (proto::Write& one : *in) {
    Write& write = writes.emplace_back();
    write.key = std::move(*one.mutable_key());
    if (one.has_value()) write.value = std::move(*one.mutable_value());
    if (one.columns() != 0) write.columns = one.columns();
  }
  if (!InOrder(writes)) return Bad("writes out of order");
  return writes;
}

size_t SizeOfWritesOfCommit(const std::vector<Write>& writes) {
  size_t size = 0;
  for (const Write& write : writes) size += SizeOfBytesField(SizeOfWrite(write));
  return size;
}

void AppendWritesOfCommit(const std::vector<Write>& writes, std::string* message) {
  for (const Write& write : writes) {
    message->push_back(kWritesTag);
    storage::AppendVarint(SizeOfWrite(write), message);
    message->push_back(kKeyTag);
    storage::AppendBytes(write.key, message);
    if (!write.value) continue;
    message->push_back(kValueTag);
    storage::AppendBytes(*write.value, message);
  }
}

absl::StatusOr<std::vector<Write>> TakeWritesOfCommit(absl::string_view message,
                                                      std::string* rest) {
  size_t count = 0;
  bool readable =
      ForEachField(message, [&](uint64_t tag, absl::string_view, absl::string_view field) {
        if (tag == kWritesTag) {
          ++count;
        } else {
          rest->append(field.data(), field.size());
        }
      });
  std::vector<Write> writes;
  writes.reserve(count);
  const auto take_part = [&writes](uint64_t tag, absl::string_view content, absl::string_view) {
    if (tag == kKeyTag) writes.back().key.assign(content.data(), content.size());
    if (tag == kValueTag) writes.back().value.emplace(content.data(), content.size());
  };
  ForEachField(message, [&](uint64_t tag, absl::string_view content, absl::string_view) {
    if (tag != kWritesTag) return;
    writes.emplace_back();
    readable = readable && ForEachField(content, take_part);
  });
  if (!readable) return Bad("not a message");
  if (!InOrder(writes)) return Bad("writes out of order");
  return writes;
}

void Encode(const Prepare& prepare, proto::Prepare* out) {
  Encode(prepare.id, out->mutable_id());
  if (prepare.age != Age()) Encode(prepare.age, out->mutable_age());
  out->set_coordinator(prepare.coordinator.value());
  Encode(prepare.writes, out->mutable_writes());
  for (const KeyRange& lock : prepare.locks) Encode(lock, out->add_locks());
  if (prepare.valid_through != Timestamp::Max()) {
    out->set_valid_through(prepare.valid_through.nanoseconds());
  }
  Encode(prepare.participants, out->mutable_participants());
  out->set_parts(prepare.parts);
  Encode(prepare.follows, out->mutable_follows());
}

absl::StatusOr<Prepare> Decode(proto::Prepare* in) {
  Prepare prepare{
      .id = Decode(in->id()), .age = Decode(in->age()), .coordinator = GroupId(in->coordinator())};
  if (prepare.coordinator == GroupId()) return Bad("no coordinator");
  ASSIGN_OR_RETURN(prepare.writes, Decode(in->mutable_writes()));
  for (const proto::KeyRange& lock : in->locks()) prepare.locks.push_back(Decode(lock));
  if (!InOrder(prepare.locks)) return Bad("locks out of order");
  if (in->valid_through() != 0) prepare.valid_through = Timestamp(in->valid_through());
  ASSIGN_OR_RETURN(prepare.participants, Decode(in->participants()));
  prepare.parts = in->parts();
  prepare.follows = Decode(in->follows());
  return prepare;
}

}  // namespace txn::wire

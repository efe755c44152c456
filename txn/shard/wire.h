// Wire encoding of the fields that commands and records share. Internal to txn/.
//
// The decoders validate their input and return DATA_LOSS if it is malformed.
#ifndef TXN_SHARD_WIRE_H_
#define TXN_SHARD_WIRE_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "txn/shard/commands.h"
#include "txn/txn.pb.h"

namespace txn::wire {

namespace proto = ::isochron::txn;

using Groups = google::protobuf::RepeatedField<uint64_t>;
using TransactionIds = google::protobuf::RepeatedPtrField<proto::TransactionId>;
using Writes = google::protobuf::RepeatedPtrField<proto::Write>;
using Ranges = google::protobuf::RepeatedPtrField<proto::KeyRange>;

inline absl::Status Bad(absl::string_view what) {
  return absl::DataLossError(absl::StrCat("invalid shard record: ", what));
}

template <typename Proto>
absl::StatusOr<Proto> Parse(absl::string_view bytes) {
  Proto in;
  if (bytes.size() > (size_t{1} << 30) ||
      !in.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    return Bad("not a message");
  }
  return in;
}

// Whether a list is sorted, without duplicates or overlaps, as txn/shard/commands.h requires.
bool InOrder(const std::vector<Write>& writes);
bool InOrder(const std::vector<KeyRange>& locks);
bool InOrder(const std::vector<GroupId>& groups);

void Encode(const TransactionId& id, proto::TransactionId* out);
TransactionId Decode(const proto::TransactionId& in);
void Encode(const std::vector<TransactionId>& ids, TransactionIds* out);
std::vector<TransactionId> Decode(const TransactionIds& in);
void Encode(const Age& age, proto::Age* out);
Age Decode(const proto::Age& in);
void Encode(const KeyRange& range, proto::KeyRange* out);
KeyRange Decode(const proto::KeyRange& in);
void Encode(const KeySet& keys, proto::KeySet* out);
absl::StatusOr<KeySet> Decode(const proto::KeySet& in);
void Encode(const Outcome& outcome, proto::Outcome* out);
Outcome Decode(const proto::Outcome& in);
void Encode(const std::vector<GroupId>& groups, Groups* out);
absl::StatusOr<std::vector<GroupId>> Decode(const Groups& in);
void Encode(const std::vector<Write>& writes, Writes* out);
// Moves the keys and values out of `in`.
absl::StatusOr<std::vector<Write>> Decode(Writes* in);
// These handle the `writes` of a serialized proto::Commit, without an object for each. The columns
// are left out, because no leader restores the locks of that entry. The other fields go to `rest`.
size_t SizeOfWritesOfCommit(const std::vector<Write>& writes);
void AppendWritesOfCommit(const std::vector<Write>& writes, std::string* message);
absl::StatusOr<std::vector<Write>> TakeWritesOfCommit(absl::string_view message, std::string* rest);
void Encode(const Prepare& prepare, proto::Prepare* out);
absl::StatusOr<Prepare> Decode(proto::Prepare* in);

}  // namespace txn::wire

#endif  // TXN_SHARD_WIRE_H_

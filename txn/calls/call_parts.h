// Wire encoding of the fields that several RPCs of txn/service.proto share. Internal to txn/.
#ifndef TXN_CALLS_CALL_PARTS_H_
#define TXN_CALLS_CALL_PARTS_H_

#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "paxos/kernel/ballot.h"
#include "runtime/base/status_macros.h"
#include "txn/calls/packed_rows.h"
#include "txn/calls/read_rows.h"
#include "txn/kernel/lock.h"
#include "txn/kernel/transaction_id.h"
#include "txn/service.pb.h"
#include "txn/shard/wire.h"

namespace txn::wire {

using Locks = google::protobuf::RepeatedPtrField<proto::Lock>;
using Cells = google::protobuf::RepeatedPtrField<proto::Cell>;

void Encode(paxos::Ballot ballot, proto::Ballot* out);
paxos::Ballot Decode(const proto::Ballot& in);
void Encode(const std::vector<Lock>& locks, Locks* out);
// Returns INVALID_ARGUMENT if a range is empty.
absl::StatusOr<std::vector<Lock>> Decode(const Locks& in);
// Sets the `parts` and `locks` of a Prepare, or returns INVALID_ARGUMENT.
absl::Status Decode(const proto::StagedWrites& in, Prepare* prepare);

void Encode(const ScanQuery& scan, proto::Scan* out);
ScanQuery Decode(const proto::Scan& in);
void Encode(const storage::VersionQuery& query, proto::VersionScan* out);
// Returns INVALID_ARGUMENT unless the ranges are sorted and disjoint.
absl::StatusOr<storage::VersionQuery> Decode(const proto::VersionScan& in);

// Hard limits on one scan, whatever the request asks for.
inline constexpr size_t kScanRowsMax = 100'000;
inline constexpr size_t kScanBytesMax = 8 << 20;
ScanQuery WithinLimits(ScanQuery scan);

// Sets a request's `get` and `scan`.
template <typename Request>
void SetWanted(const RowsWanted& wanted, Request* request) {
  for (const Key& key : wanted.get) request->add_get(key);
  if (wanted.scan) Encode(*wanted.scan, request->mutable_scan());
  request->set_may_pack(wanted.scan.has_value());
}

// Extracts a request's `get` and `scan`. Returns INVALID_ARGUMENT if the scan's range is empty.
template <typename Request>
absl::StatusOr<RowsWanted> TakeWanted(Request* request) {
  RowsWanted wanted;
  wanted.get.reserve(static_cast<size_t>(request->get_size()));
  for (std::string& key : *request->mutable_get()) wanted.get.push_back(std::move(key));
  if (!request->has_scan()) return wanted;
  wanted.scan = Decode(request->scan());
  if (wanted.scan->range.empty()) return absl::InvalidArgumentError("the range of a scan is empty");
  return wanted;
}

// Moves the result of a read into a reply's `cells` or `packed_rows`, and its `rest`.
void Encode(RowsFound found, Cells* cells, std::optional<KeyRange>* rest);
template <typename Reply>
void SetFound(RowsFound found, bool may_pack, Reply* reply) {
  if (may_pack) reply->set_packed_rows(PackRows(found.scanned.rows));
  if (!reply->packed_rows().empty()) found.scanned.rows.clear();
  std::optional<KeyRange> rest;
  Encode(std::move(found), reply->mutable_cells(), &rest);
  if (rest) Encode(*rest, reply->mutable_rest());
}

// Moves them out again. Returns DATA_LOSS if they do not fit `wanted`.
absl::StatusOr<RowsFound> Decode(const RowsWanted& wanted, Cells* cells,
                                 std::optional<KeyRange> rest);
template <typename Reply>
absl::StatusOr<RowsFound> TakeFound(const RowsWanted& wanted, Reply* reply) {
  auto rest = reply->has_rest() ? std::optional(Decode(reply->rest())) : std::nullopt;
  ASSIGN_OR_RETURN(RowsFound found, Decode(wanted, reply->mutable_cells(), std::move(rest)));
  if (reply->packed_rows().empty()) return found;
  ASSIGN_OR_RETURN(found.scanned.rows, UnpackRows(reply->packed_rows()));
  return found;
}

}  // namespace txn::wire

#endif  // TXN_CALLS_CALL_PARTS_H_

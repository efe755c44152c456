#include "txn/leader/read_requests.h"

#include <utility>
#include <vector>

#include "runtime/status_macros.h"
#include "txn/calls/call_parts.h"
#include "txn/calls/calls.h"

namespace txn {

using runtime::Task;

namespace {

absl::StatusOr<RowProgramPtr> ReadProgram(const RowProgramReader& reader, absl::string_view bytes) {
  if (bytes.empty()) return RowProgramPtr();
  if (reader == nullptr) return absl::InvalidArgumentError("this node does not run scan programs");
  return reader(bytes);
}

absl::StatusOr<ReplicaRead> DecodeRead(const RowProgramReader& programs,
                                       proto::ReadRequest request) {
  ReplicaRead read{.group = GroupId(request.group()),
                   .wait_max = runtime::Duration(request.wait_max())};
  if (request.has_at()) {
    read.timestamp = runtime::Timestamp(request.at());
  } else if (request.has_at_least()) {
    read.at = ReplicaRead::At::kAtLeast;
    read.timestamp = runtime::Timestamp(request.at_least());
  } else {
    read.at = ReplicaRead::At::kNewest;
  }
  ASSIGN_OR_RETURN(read.wanted, wire::TakeWanted(&request));
  ASSIGN_OR_RETURN(read.wanted.program, ReadProgram(programs, request.program()));
  read.wanted.skips_cache = request.skips_cache();
  if (request.has_versions()) {
    ASSIGN_OR_RETURN(read.wanted.versions, wire::Decode(request.versions()));
  }
  return read;
}

proto::ReadReply EncodeReadReply(ReplicaRows rows, bool may_pack) {
  proto::ReadReply reply;
  reply.set_timestamp(rows.timestamp.nanoseconds());
  reply.set_safe_time(rows.safe_time.nanoseconds());
  reply.set_leader(rows.leader.value());
  wire::SetFound(std::move(rows.found), may_pack, &reply);
  return reply;
}

}  // namespace

Task<absl::StatusOr<proto::ReadReply>> AnswerRead(ReplicaReads* reads,
                                                  const RowProgramReader* programs,
                                                  proto::ReadRequest request) {
  const bool may_pack = request.may_pack();
  CO_ASSIGN_OR_RETURN(ReplicaRead read, DecodeRead(*programs, std::move(request)));
  CO_ASSIGN_OR_RETURN(ReplicaRows rows, co_await reads->Read(std::move(read)));
  co_return EncodeReadReply(std::move(rows), may_pack);
}

Task<absl::StatusOr<proto::ReadEachReply>> AnswerReadEach(ReplicaReads* reads,
                                                          proto::ReadEachRequest request) {
  std::vector<ReplicaRead> each;
  for (proto::ReadRequest& one : *request.mutable_reads()) {
    CO_ASSIGN_OR_RETURN(each.emplace_back(), DecodeRead(nullptr, std::move(one)));
  }
  std::vector<absl::StatusOr<ReplicaRows>> found = co_await reads->ReadEach(std::move(each));
  proto::ReadEachReply reply;
  for (absl::StatusOr<ReplicaRows>& rows : found) {
    if (rows.ok()) {
      *reply.add_reads() = EncodeReadReply(*std::move(rows), /*may_pack=*/false);
    } else {
      Encode(Translate(rows.status()), reply.add_reads()->mutable_refusal());
    }
  }
  co_return reply;
}

}  // namespace txn

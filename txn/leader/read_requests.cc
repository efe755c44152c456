#include "txn/leader/read_requests.h"

#include <optional>
#include <utility>
#include <vector>

#include "runtime/admission/account.h"
#include "runtime/base/status_macros.h"
#include "txn/calls/bills.h"
#include "txn/calls/call_parts.h"
#include "txn/calls/calls.h"
#include "txn/leader/memory_checks.h"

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
  read.tells_followers = request.tells_followers();
  read.client = runtime::NodeId(request.client());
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

// Runs `task` in the class that a request has named.
template <typename T>
Task<T> ServeAndBill(runtime::Priority priority, Task<T> task, runtime::Bill* bill) {
  std::pair<T, runtime::Bill> billed =
      co_await runtime::Billed(priority, runtime::Account::Kind::kCall, std::move(task));
  *bill = billed.second;
  co_return std::move(billed.first);
}

void SetBill(const runtime::Bill& bill, proto::ReadReply* reply) {
  reply->set_work(bill.work.count());
  reply->set_rest_after(bill.rest.count());
}

}  // namespace

Task<absl::StatusOr<proto::ReadReply>> AnswerRead(ReplicaReads* reads,
                                                  const RowProgramReader* programs,
                                                  proto::ReadRequest request) {
  const bool may_pack = request.may_pack();
  const std::optional<runtime::Priority> priority = wire::DecodePriority(request.priority());
  CO_ASSIGN_OR_RETURN(ReplicaRead read, DecodeRead(*programs, std::move(request)));
  Task<absl::StatusOr<ReplicaRows>> reading = reads->Read(std::move(read));
  runtime::Bill bill;
  if (priority) reading = ServeAndBill(*priority, std::move(reading), &bill);
  CO_ASSIGN_OR_RETURN(ReplicaRows rows, co_await std::move(reading));
  proto::ReadReply reply = EncodeReadReply(std::move(rows), may_pack);
  SetBill(bill, &reply);
  co_return reply;
}

Task<absl::StatusOr<proto::ReadEachReply>> AnswerReadEach(ReplicaReads* reads,
                                                          proto::ReadEachRequest request) {
  const std::optional<runtime::Priority> priority =
      request.reads().empty() ? std::nullopt : wire::DecodePriority(request.reads(0).priority());
  std::vector<ReplicaRead> each;
  for (proto::ReadRequest& one : *request.mutable_reads()) {
    CO_ASSIGN_OR_RETURN(each.emplace_back(), DecodeRead(nullptr, std::move(one)));
  }
  Task<std::vector<absl::StatusOr<ReplicaRows>>> reading = reads->ReadEach(std::move(each));
  runtime::Bill bill;
  if (priority) reading = ServeAndBill(*priority, std::move(reading), &bill);
  std::vector<absl::StatusOr<ReplicaRows>> found = co_await std::move(reading);
  proto::ReadEachReply reply;
  for (absl::StatusOr<ReplicaRows>& rows : found) {
    proto::ReadReply& one = *reply.add_reads();
    absl::Status status = rows.status();
    if (status.ok()) {
      one = EncodeReadReply(*std::move(rows), /*may_pack=*/false);
      status = CheckMemoryForReply(one);
    }
    if (status.ok()) continue;
    one = {};
    Encode(Translate(status), one.mutable_refusal());
  }
  if (priority) SetBill(bill, reply.mutable_reads(0));
  co_return reply;
}

}  // namespace txn

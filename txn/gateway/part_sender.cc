#include "txn/gateway/part_sender.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "runtime/admission/account.h"
#include "runtime/admission/throttle.h"
#include "runtime/cluster_level.h"
#include "runtime/experiments.h"
#include "txn/calls/bills.h"
#include "txn/gateway/first_error.h"
#include "txn/gateway/session_errors.h"
#include "txn/gateway/write_reader.h"

namespace txn {

using runtime::Task;

namespace {

// Writes in less order wait for the commit, which merges their runs. Overlapping runs would cost
// the stores more compactions than sending them early saves.
constexpr size_t kWritesPerDescentMin = 16;
// Each waiting run keeps its temporary file.
constexpr size_t kWaitingRunsMax = 64;

}  // namespace

PartSender::PartSender(GatewayCore* core, TransactionId id)
    : core_(*core), id_(id), cutter_(&core->options()) {
  idle_.Set();
}

void PartSender::NoteWrite(const Key& key) {
  ++writes_;
  if (key < last_key_) ++descents_;
  last_key_ = key;
}

void PartSender::NoteSpill(SpilledRun run, WriteBuffer* writes, const LockLedger& ledger) {
  const bool ascends =
      std::exchange(descents_, 0) * kWritesPerDescentMin <= std::exchange(writes_, 0);
  if (timing_ == Timing::kUndecided) {
    const bool ahead = ascends && core_.world().level().Allows(runtime::feature::kPartsAhead);
    timing_ = ahead ? Timing::kAhead : Timing::kAtCommit;
  }
  if (stopped_ || timing_ != Timing::kAhead || run.run->layer_min() > 0) return;
  run.layer_max = 0;  // TX-STAGE-AHEAD: a rollback may undo the other layers.
  cutter_.Add(WriteReader(std::move(run)));
  // The savepoint ends layer 0, so all later writes wait for the commit.
  if (!ascends || cutter_.sources() >= kWaitingRunsMax) writes->Save();
  for (const auto& [group, known] : ledger.groups()) {
    if (known.ballot) locked_groups_.insert(group);
  }
  if (!idle_.is_set()) return;
  idle_.Reset();
  core_.Spawn(runtime::KeepingPriority(SendAhead(shared_from_this())));
}

Task<void> PartSender::SendAhead(std::shared_ptr<PartSender> self) {
  // A leader drops the parts of a transaction that holds no lock there.
  const auto is_kept = [&self](const PartCutter::Part* part) {
    return self->locked_groups_.contains(part->group);
  };
  while (!self->stopped_) {
    absl::StatusOr<PartCutter::Wave> wave = self->cutter_.NextWave(self->core_.map());
    if (!wave.ok() || wave->empty()) break;
    if (!std::ranges::all_of(*wave, is_kept)) {
      // A wave that was ever sent does not come here.
      for (const PartCutter::Part* const part : *wave) self->cutter_.GiveBack(part->number);
      break;
    }
    self->core_.world().experiments().Probe("txn.staged_ahead");
    if (!(co_await self->Send(*std::move(wave))).ok()) break;
  }
  self->idle_.Set();
}

Task<absl::Status> PartSender::Idle() { co_return co_await idle_.Wait(); }

void PartSender::AddRest(const WriteBuffer* writes) {
  const size_t spilled_layer_min = timing_ == Timing::kAhead ? 1 : 0;
  cutter_.Add(WriteReader(writes, {}, /*backward=*/false, spilled_layer_min));
}

Task<absl::Status> PartSender::Send(PartCutter::Wave wave) {
  std::vector<Task<absl::Status>> tasks;
  tasks.reserve(wave.size());
  for (const PartCutter::Part* const part : wave) tasks.push_back(SendPart(part));
  co_return co_await AllOrFirstError(std::move(tasks));
}

Task<absl::Status> PartSender::SendPart(const PartCutter::Part* part) {
  proto::StageRequest request;
  wire::Encode(id_, request.mutable_stage()->mutable_id());
  request.mutable_stage()->set_number(part->number);
  request.mutable_stage()->set_part(part->bytes);
  runtime::Account* const account = runtime::CurrentAccount();
  request.set_priority(wire::EncodePriority(account));
  const storage::GroupId group = part->group;
  const MonotonicTime deadline = core_.Deadline();
  const absl::StatusOr<proto::StageReply> reply =
      co_await core_.caller().CallPatiently(kStage, group, std::move(request), deadline);
  const absl::Status& staged = reply.status();
  if (staged.ok()) cutter_.Acknowledged(part->number);
  if (staged.ok() && reply->rest_after() > 0) {
    co_return co_await runtime::ThrottleOf(&core_.world().blocking())
        .RestUntil(account, runtime::Now() + wire::DecodeRest(reply->rest_after()));
  }
  if (!IsWrongRange(staged)) co_return staged;
  cutter_.GiveBack(part->number);
  co_return co_await core_.Refresh(group, staged, deadline);
}

}  // namespace txn

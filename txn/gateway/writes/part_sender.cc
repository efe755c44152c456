#include "txn/gateway/writes/part_sender.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>
#include <vector>

#include "runtime/admission/account.h"
#include "runtime/admission/memory_gauge.h"
#include "runtime/admission/throttle.h"
#include "runtime/base/status_macros.h"
#include "runtime/base/threshold.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/world/blocking.h"
#include "runtime/world/experiments.h"
#include "storage/features.h"
#include "txn/calls/bills.h"
#include "txn/calls/held_back.h"
#include "txn/features.h"
#include "txn/gateway/first_error.h"
#include "txn/gateway/session_errors.h"
#include "txn/gateway/writes/write_reader.h"
#include "txn/shard/part.h"

namespace txn {

using runtime::Task;

namespace {

// A wave has this number of parts, but with files at most twice the rows of as many lists.
constexpr runtime::Threshold kPartsPerWave{8, 2};
// The queue holds up to a wave of lists, or the rows of this number of full files.
constexpr runtime::Threshold kFullFilesQueued{6, 1};
// Small files must not queue up by thousands, since each source takes a wave of its own.
constexpr runtime::Threshold kQueuedPartsMax = kPartsPerWave.Times(4);
// Each waiting source keeps its runs, even after they have been merged.
constexpr runtime::Threshold kWaitingSourcesMax{64, 3};
constexpr runtime::Threshold kGatheredRunsMax{8, 3};
// What a file may take beyond the largest size of its rows. The log has no room for much more.
constexpr size_t kFileOverheadMax = 2 << 10;

// The transaction that a split waits for may need the share.
Task<absl::StatusOr<proto::StageReply>> ReleaseIfHeldBack(
    Task<absl::StatusOr<proto::StageReply>> call, SendWindow::Share* share) {
  absl::StatusOr<proto::StageReply> reply = co_await std::move(call);
  if (IsHeldBack(reply.status())) share->Release();
  co_return reply;
}

std::vector<absl::string_view> KeysOfPart(const PartRows& rows) {
  std::vector<absl::string_view> keys;
  for (storage::Decoder decoder(rows.records); !decoder.at_end();) {
    keys.push_back(TakePartRecord(&decoder).key);
  }
  return keys;
}

// Adds each series of keys that the cover would join as one range.
void CoverAscending(const PartRows& rows, RangeCover* cover) {
  storage::Decoder decoder(rows.records);
  absl::string_view first = TakePartRecord(&decoder).key;
  for (absl::string_view last = first; !decoder.at_end();) {
    const absl::string_view key = TakePartRecord(&decoder).key;
    if (!cover->AreClose(first, key)) {
      cover->Add({Key(std::exchange(first, key)), storage::KeyAfter(last)});
    }
    last = key;
  }
  cover->Add({Key(first), storage::KeyAfter(rows.last_key)});
}

}  // namespace

PartSender::PartSender(GatewayCore* core, TransactionId id)
    : core_(*core), id_(id), cutter_(&core->options()) {
  idle_.Set();
}

bool PartSender::MakesFiles() const {
  return core_.world().level().Allows(runtime::feature::kRowFiles);
}

// --- Loads ---

void PartSender::NoteSpill(WriteSpiller::Spilled spilled, WriteBuffer* writes,
                           const LockLedger& ledger) {
  auto& [run, order] = spilled;
  if (timing_ == Timing::kUndecided) {
    // Parts that go ahead wait in memory, and the runs on disk.
    const bool ahead = order.ascends && !runtime::IsMemoryTight() &&
                       core_.world().level().Allows(runtime::feature::kPartsAhead);
    timing_ = ahead ? Timing::kAhead : Timing::kAtCommit;
  }
  if (stopped_ || timing_ != Timing::kAhead || run.run->layer_min() > 0) return;
  run.layer_max = 0;  // TX-STAGE-AHEAD: a rollback may undo the other layers.
  gathered_.push_back(std::move(run));
  std::ranges::move(gathered_order_.covered, std::back_inserter(order.covered));
  gathered_order_ = std::move(order);
  if (gathered_.size() < std::min<size_t>(gathered_order_.ends.size(), kGatheredRunsMax)) return;
  AddGathered();
  // The savepoint ends layer 0, so all later writes wait for the commit.
  if (cutter_.sources() >= kWaitingSourcesMax) writes->Save();
  for (const auto& [group, known] : ledger.groups()) {
    if (known.ballot) locked_groups_.insert(group);
  }
  FillQueue().IgnoreError();  // The next wave meets the error again.
  if (!idle_.is_set()) return;
  idle_.Reset();
  core_.Spawn(runtime::KeepingPriority(SendAhead(shared_from_this())));
}

void PartSender::AddGathered() {
  if (gathered_.empty()) return;
  const bool makes_files = MakesFiles();
  cutter_.Add(WriteReader(gathered_), std::exchange(gathered_order_, {}), makes_files);
  std::vector<WriteRun>& kept = early_sources_.emplace_back();
  for (const SpilledRun& one : std::exchange(gathered_, {})) {
    if (makes_files) kept.push_back(one.run->WithoutCache());
  }
}

Task<void> PartSender::SendAhead(std::shared_ptr<PartSender> self) {
  // A leader drops the parts of a transaction that holds no lock there.
  const auto is_kept = [&self](const std::shared_ptr<Part>& part) {
    return self->locked_groups_.contains(part->group);
  };
  while (!self->stopped_) {
    absl::StatusOr<Wave> wave = co_await self->NextWave();
    if (!wave.ok() || wave->empty() || self->stopped_) break;
    if (!std::ranges::all_of(*wave, is_kept)) {
      self->TakeBackWave();  // A wave that was ever sent does not come here.
      break;
    }
    self->core_.world().experiments().Probe("txn.staged_ahead");
    if (!(co_await self->Send(*std::move(wave))).ok()) break;
  }
  self->idle_.Set();
}

Task<absl::Status> PartSender::Idle() { co_return co_await idle_.Wait(); }

void PartSender::AddRest(const WriteBuffer* writes) {
  AddGathered();
  const bool ahead = timing_ == Timing::kAhead;
  cutter_.Add(WriteReader(writes, {}, /*backward=*/false, /*spilled_layer_min=*/ahead ? 1 : 0),
              ahead ? writes->Order() : WriteOrder(), MakesFiles());
}

// --- The queue ---

absl::Status PartSender::FillQueue() {
  const GatewayOptions& options = core_.options();
  while (queue_.size() < kQueuedPartsMax && (queue_.empty() || !runtime::IsMemoryTight())) {
    size_t lists = 0;
    size_t file_bytes = 0;
    for (const std::shared_ptr<Part>& part : queue_) {
      lists += part->rows.for_file ? 0 : 1;
      file_bytes += part->rows.for_file ? part->rows.records.size() : 0;
    }
    if (lists >= kPartsPerWave || file_bytes >= kFullFilesQueued * options.file_bytes_max()) break;
    ASSIGN_OR_RETURN(std::optional<PartRows> rows, cutter_.Next());
    if (!rows) break;
    Enqueue(queue_.size(), *std::move(rows));
  }
  return absl::OkStatus();
}

std::optional<ShardLocation> PartSender::ShardOf(const PartRows& rows) const {
  std::optional<ShardLocation> shard = core_.map().Find(rows.first_key);
  return shard && shard->range.Contains(rows.last_key) ? shard : std::nullopt;
}

void PartSender::Enqueue(size_t place, PartRows rows) {
  std::vector<PartRows> pieces;
  // After an error the rows stay together, and BeginWave() tries again.
  if (!ShardOf(rows)) pieces = cutter_.CutAtShards(rows, core_.map()).value_or(pieces);
  if (pieces.empty()) pieces.push_back(std::move(rows));
  for (PartRows& piece : pieces) {
    const auto part = std::make_shared<Part>(std::move(piece));
    queue_.insert(queue_.begin() + static_cast<ptrdiff_t>(place++), part);
    if (part->rows.for_file) {
      core_.Spawn(runtime::KeepingPriority(MakeFile(&core_, part)));
    } else {
      part->ready.Set();
    }
  }
}

Task<void> PartSender::MakeFile(GatewayCore* core, std::shared_ptr<Part> part) {
  const GatewayOptions& options = core->options();
  const size_t bytes_max =
      std::max(options.file_bytes_max(), part->rows.records.size()) + kFileOverheadMax;
  const bool has_pages = core->world().level().Allows(runtime::feature::kPagedFiles);
  const auto format = has_pages ? storage::FileFormat::kPages : storage::FileFormat::kWholeBlocks;
  auto make = [part, files = options.files, format, bytes_max] {
    absl::StatusOr<std::string> file = MakeFilePart(part->rows.records, files, format);
    return file.ok() && file->size() <= bytes_max ? *std::move(file) : std::string();
  };
  part->file = co_await runtime::RunBlocking(&core->world().blocking(), std::move(make),
                                             runtime::Blocks::kForClient);
  part->ready.Set();
}

// --- Waves ---

absl::Status PartSender::BeginWave() {
  size_t bytes = 0;
  const size_t parts = runtime::IsMemoryTight() ? kPartsPerWave / 2 : 2 * kPartsPerWave;
  while (unanswered_.size() < kPartsPerWave && bytes < parts * core_.options().part_bytes) {
    RETURN_IF_ERROR(FillQueue());
    if (queue_.empty() || (queue_.front()->rows.ordered && !unanswered_.empty())) break;
    const std::shared_ptr<Part> part = queue_.front();
    const std::optional<ShardLocation> shard = ShardOf(part->rows);
    if (!shard) {
      ASSIGN_OR_RETURN(std::vector<PartRows> pieces, cutter_.CutAtShards(part->rows, core_.map()));
      if (part->rows.for_file) core_.world().experiments().Probe("txn.file_cut_again");
      queue_.pop_front();
      for (size_t i = pieces.size(); i-- > 0;) Enqueue(0, std::move(pieces[i]));
      continue;
    }
    queue_.pop_front();
    part->group = shard->group;
    part->range_start = shard->range.start;
    part->number = ++last_number_;
    bytes += part->rows.records.size();
    unanswered_[part->number] = part;
  }
  return absl::OkStatus();
}

void PartSender::TakeBackWave() {
  auto at = queue_.begin();
  for (const auto& [number, part] : unanswered_) at = std::next(queue_.insert(at, part));
  unanswered_.clear();
}

Task<absl::StatusOr<PartSender::Wave>> PartSender::NextWave() {
  if (unanswered_.empty()) CO_RETURN_IF_ERROR(BeginWave());
  Wave wave;
  for (const auto& [number, part] : unanswered_) wave.push_back(part);
  for (const std::shared_ptr<Part>& part : wave) CO_RETURN_IF_ERROR(co_await part->ready.Wait());
  co_return wave;
}

Task<absl::Status> PartSender::Send(Wave wave) {
  std::vector<Task<absl::Status>> tasks;
  tasks.reserve(wave.size());
  for (std::shared_ptr<Part>& part : wave) tasks.push_back(SendPart(std::move(part)));
  co_return co_await AllOrFirstError(std::move(tasks));
}

Task<absl::Status> PartSender::SendPart(std::shared_ptr<Part> part) {
  SendWindow::Share share;
  CO_RETURN_IF_ERROR(co_await core_.AwaitWindow(part->group, part->rows.records.size(), &share));
  proto::StageRequest request;
  wire::Encode(id_, request.mutable_stage()->mutable_id());
  request.mutable_stage()->set_number(part->number);
  request.mutable_stage()->set_part(part->file.empty() ? part->rows.records : part->file);
  for (const uint64_t number : FindOverwritten(part->rows)) {
    request.mutable_stage()->add_overwrites(number);
  }
  runtime::Account* const account = runtime::CurrentAccount();
  request.set_priority(wire::EncodePriority(account));
  const storage::GroupId group = part->group;
  const MonotonicTime deadline = core_.Deadline();
  request.set_group(group.value());
  const auto send = [this, &request, &share](runtime::NodeId node, runtime::Duration,
                                             runtime::Duration timeout) {
    return ReleaseIfHeldBack(CallNode(&core_.world().network(), kStage, node, request, timeout),
                             &share);
  };
  const absl::StatusOr<proto::StageReply> reply =
      co_await core_.caller().CallPatientlyWith<proto::StageReply>(group, send, deadline);
  share.Release();
  const absl::Status& staged = reply.status();
  if (!staged.ok() && !IsWrongRange(staged)) co_return staged;
  unanswered_.erase(part->number);
  if (staged.ok()) {
    NoteStaged(part.get());
    if (reply->rest_after() <= 0) co_return staged;
    co_return co_await runtime::ThrottleOf(&core_.world().blocking())
        .RestUntil(account, runtime::Now() + wire::DecodeRest(reply->rest_after()));
  }
  // No shard has stored it, and it needs no order among the other parts of its wave.
  queue_.push_front(std::move(part));
  co_return co_await core_.Refresh(group, staged, deadline);
}

// All parts of earlier sources have been acknowledged before these rows are sent.
std::vector<uint64_t> PartSender::FindOverwritten(const PartRows& rows) const {
  std::vector<uint64_t> numbers;
  if (rows.for_file || early_files_.empty()) return numbers;
  std::vector<absl::string_view> keys = KeysOfPart(rows);
  std::ranges::sort(keys);
  for (const EarlyFile& file : early_files_) {
    if (file.source == rows.source) break;
    const auto first = std::ranges::lower_bound(keys, absl::string_view(file.first_key));
    const auto end = std::upper_bound(first, keys.end(), absl::string_view(file.last_key));
    const auto may_be_in_file = [&](absl::string_view key) {
      return std::ranges::any_of(early_sources_[file.source],
                                 [key](const WriteRun& run) { return run.MayContain(key); });
    };
    if (std::any_of(first, end, may_be_in_file)) numbers.push_back(file.number);
  }
  if (!numbers.empty()) core_.world().experiments().Probe("txn.file_overwritten");
  return numbers;
}

void PartSender::NoteStaged(Part* part) {
  if (!part->file.empty() && part->rows.source < early_sources_.size()) {
    early_files_.push_back(
        {part->number, part->rows.source, part->rows.first_key, part->rows.last_key});
  }
  const RangeCover empty(core_.options().lock_bytes_max / kEscalationFactor);
  StagedInGroup& staged =
      staged_.try_emplace(part->group, StagedInGroup{0, empty, empty}).first->second;
  ++staged.parts;
  staged.written.AddWall(part->range_start);
  staged.deleted.AddWall(part->range_start);
  if (part->rows.for_file) return CoverAscending(part->rows, &staged.written);
  for (storage::Decoder decoder(part->rows.records); !decoder.at_end();) {
    const PartRecord record = TakePartRecord(&decoder);
    if (record.kind == PartRecord::Kind::kDeletion) staged.deleted.AddKey(record.key);
    staged.written.AddKey(record.key);
  }
}

}  // namespace txn

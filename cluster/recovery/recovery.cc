#include "cluster/recovery/recovery.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <memory>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cluster/founding/founding.h"
#include "cluster/master.pb.h"
#include "cluster/recovery/recovery_plan.h"
#include "cluster/time/masters_row.h"
#include "paxos/records.h"
#include "runtime/base/random.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/clocks.h"
#include "runtime/world/world.h"
#include "storage/key_space.h"
#include "storage/store/guards/generation.h"

namespace cluster {

using runtime::Task;
using runtime::Timestamp;
using storage::KeyRange;
using storage::SystemRows;

namespace {

// Settings of the cluster that the server keeps beside `identity`.
constexpr const char* kInheritedFiles[] = {"edition", "join-secret"};
// Each new replica begins as if it had installed a snapshot taken at this slot.
constexpr storage::Slot kRecoveredSlot(1);
constexpr runtime::Duration kHorizonWaitMax = std::chrono::seconds(10);

bool IsSystemRow(const storage::Row& row, SystemRows kind) {
  return absl::StartsWith(row.key, storage::SystemPrefix(kind));
}

// Removes the requests that name nodes or shards of the old cluster.
absl::Status ForgetOldMembers(std::string* row) {
  isochron::server::ShardWishes wishes;
  if (!wishes.ParseFromString(*row)) return absl::DataLossError("the shard settings are damaged");
  wishes.clear_drained();
  wishes.clear_moves();
  wishes.clear_removed();
  wishes.clear_bridge();
  *row = wishes.SerializeAsString();
  return absl::OkStatus();
}

class Recovery {
 public:
  Recovery(runtime::World* world, RecoveryOptions options, ContentsReader read_contents)
      : world_(*world), options_(std::move(options)), read_contents_(std::move(read_contents)) {}

  Task<absl::StatusOr<RecoveryReport>> Run();
  Task<void> Close();

 private:
  using Piece = RecoveryPlan::Piece;

  Task<absl::Status> OpenNode(std::string path);
  Task<absl::Status> OpenSurvivors();
  std::vector<std::string> SetAside() const;
  // Reads one page of `*rest`, and leaves the remainder there.
  absl::StatusOr<std::vector<storage::Row>> NextPage(const Piece& piece, KeyRange* rest) const;
  absl::Status ReadSystemRows();
  absl::Status AddSystemRow(storage::Row row);
  const Piece& PieceAt(const storage::Key& key) const;
  RecoveryReport Report() const;
  std::vector<KeyRange> NewRanges() const;
  Task<absl::Status> OpenTarget();
  Task<absl::Status> WriteRows(std::vector<storage::Row> rows);
  Task<absl::Status> CopyRows();
  Task<absl::Status> WriteReplica(ShardRecord shard);
  Task<absl::Status> FinishTarget();

  runtime::World& world_;
  const RecoveryOptions options_;
  const ContentsReader read_contents_;
  Survivors survivors_;
  RecoveryPlan plan_;
  Timestamp newest_ = Timestamp::Min();  // The highest timestamp in the surviving logs.
  Timestamp read_at_ = Timestamp::Max();
  std::vector<storage::Row> system_rows_;
  RecoveredContents contents_;
  std::unique_ptr<storage::DirectoryLock> lock_;
  std::unique_ptr<storage::LogStore> log_;
  std::unique_ptr<storage::Store> store_;
};

Task<absl::StatusOr<RecoveryReport>> Recovery::Run() {
  CO_RETURN_IF_ERROR(co_await OpenSurvivors());
  CO_ASSIGN_OR_RETURN(plan_, co_await PlanRecovery(&survivors_));
  for (const Piece& piece : plan_.pieces) newest_ = std::max(newest_, piece.through);
  if (!options_.keep_partial) read_at_ = plan_.whole_through;
  CO_RETURN_IF_ERROR(ReadSystemRows());
  CO_ASSIGN_OR_RETURN(contents_, read_contents_(system_rows_));
  if (options_.to.empty()) co_return Report();
  CO_RETURN_IF_ERROR(co_await OpenTarget());
  absl::Status written = co_await CopyRows();
  if (written.ok()) written = co_await FinishTarget();
  if (written.ok()) co_return Report();
  co_return absl::Status(written.code(), absl::StrCat(written.message(), "; ", options_.to,
                                                      " is incomplete: delete it"));
}

Task<void> Recovery::Close() {
  if (store_ != nullptr) co_await store_->Close();
  if (log_ != nullptr) co_await log_->Close();
  for (const auto& survivor : survivors_) co_await survivor->Close();
}

// --- Reading ---

absl::Status CannotRecoverFrom(const std::string& path, const absl::Status& error) {
  return {error.code(), absl::StrCat("cannot recover from ", path, ": ", error.message())};
}

Task<absl::Status> Recovery::OpenNode(std::string path) {
  leveldb::Env* const files = &world_.files();
  CO_ASSIGN_OR_RETURN(const std::optional<Identity> identity, DataDirectory::Read(files, path));
  if (!identity) co_return absl::NotFoundError("it is not the data directory of a node");
  CO_ASSIGN_OR_RETURN(const std::shared_ptr<const DataDirectory> data,
                      DataDirectory::Open(files, path));
  CO_ASSIGN_OR_RETURN(const std::vector<int> loops, ListLoops(files, path));
  for (const int loop : loops) {
    Survivor& survivor = *survivors_.emplace_back(std::make_unique<Survivor>());
    CO_RETURN_IF_ERROR(co_await survivor.Open(&world_, data, loop));
  }
  co_return absl::OkStatus();
}

Task<absl::Status> Recovery::OpenSurvivors() {
  for (const std::string& path : options_.from) {
    if (const absl::Status opened = co_await OpenNode(path); !opened.ok()) {
      co_return CannotRecoverFrom(path, opened);
    }
    if (survivors_.back()->data().identity().cluster !=
        survivors_.front()->data().identity().cluster) {
      co_return absl::InvalidArgumentError(
          absl::StrCat(options_.from.front(), " and ", path, " belong to different clusters"));
    }
  }
  co_return absl::OkStatus();
}

std::vector<std::string> Recovery::SetAside() const {
  std::vector<std::string> paths;
  for (const auto& survivor : survivors_) {
    paths.insert(paths.end(), survivor->set_aside().begin(), survivor->set_aside().end());
  }
  return paths;
}

absl::StatusOr<std::vector<storage::Row>> Recovery::NextPage(const Piece& piece,
                                                             KeyRange* rest) const {
  absl::StatusOr<storage::ScanResult> page =
      piece.replica->node->Scan(piece.replica->group, *rest, read_at_);
  if (absl::IsOutOfRange(page.status())) {
    return absl::FailedPreconditionError(
        "the surviving replicas are too far apart in time for a consistent state; "
        "--keep-partial takes the newest rows of each");
  }
  if (!page.ok()) return CannotRecoverFrom(piece.replica->node->data().path(), page.status());
  rest->start = page->rest ? page->rest->start : rest->end;
  return std::move(page->rows);
}

absl::Status Recovery::ReadSystemRows() {
  for (const Piece& piece : plan_.sources) {
    KeyRange rest = txn::Intersection(piece.range, storage::SystemRange());
    if (!rest.empty() && piece.replica == nullptr) {
      const auto has_damage = [&rest](const auto& one) { return one->damaged().Overlaps(rest); };
      if (std::ranges::any_of(survivors_, has_damage)) {
        return absl::DataLossError(
            "some of the rows that define the tables are damaged in all of these directories: add "
            "another with --from, or give them up with isochron repair --without-peers");
      }
      const std::vector<std::string> set_aside = SetAside();
      return absl::FailedPreconditionError(absl::StrCat(
          "none of these directories has a replica of the system shard, which defines the tables",
          set_aside.empty() ? "" : " (no intact one was found in what is set aside: ",
          absl::StrJoin(set_aside, ", "), set_aside.empty() ? "" : ")",
          ": add a directory that has one with --from"));
    }
    while (!rest.empty()) {
      ASSIGN_OR_RETURN(std::vector<storage::Row> rows, NextPage(piece, &rest));
      for (storage::Row& row : rows) RETURN_IF_ERROR(AddSystemRow(std::move(row)));
    }
  }
  return absl::OkStatus();
}

absl::Status Recovery::AddSystemRow(storage::Row row) {
  for (const SystemRows old : {SystemRows::kShards, SystemRows::kNodes, SystemRows::kOperations}) {
    if (IsSystemRow(row, old)) return absl::OkStatus();
  }
  if (row.key == MastersKey()) return absl::OkStatus();
  if (IsSystemRow(row, SystemRows::kShardWishes)) RETURN_IF_ERROR(ForgetOldMembers(&row.value));
  system_rows_.push_back(std::move(row));
  return absl::OkStatus();
}

const RecoveryPlan::Piece& Recovery::PieceAt(const storage::Key& key) const {
  const auto is_not_after = [&key](const Piece& piece) { return piece.range.start <= key; };
  return *std::prev(std::ranges::partition_point(plan_.pieces, is_not_after));
}

RecoveryReport Recovery::Report() const {
  RecoveryReport report;
  for (const auto& survivor : survivors_) {
    for (const auto& [group, generation] : survivor->taken_back()) {
      report.taken_back.emplace_back(group, generation);
    }
  }
  report.in_doubt = plan_.in_doubt.size();
  report.partial = plan_.partial.size();
  if (read_at_ != Timestamp::Max()) report.cut = read_at_;
  for (const Piece& source : plan_.sources) {
    if (source.replica == nullptr) {
      std::ranges::move(contents_.describe_loss(source.range), std::back_inserter(report.lost));
    } else if (source.through < PieceAt(source.range.start).through) {
      std::ranges::move(contents_.describe_loss(source.range), std::back_inserter(report.outdated));
    }
  }
  for (const Piece& piece : plan_.pieces) {
    if (piece.replica == nullptr) continue;
    std::vector<std::string> names = contents_.describe(piece.range);
    if (names.empty()) continue;
    report.shards.push_back({.group = piece.replica->group,
                             .voters = piece.replica->members.voters(),
                             .voters_left = piece.voters_left,
                             .through = piece.through,
                             .checked = piece.through >= plan_.checked_from,
                             .contents = std::move(names)});
  }
  return report;
}

// --- Writing ---

// The old boundaries stay. Keys that no survivor has go to the shard before them.
std::vector<KeyRange> Recovery::NewRanges() const {
  std::vector<KeyRange> ranges;
  for (const Piece& piece : plan_.pieces) {
    if (piece.replica == nullptr || piece.range.start >= contents_.end) continue;
    if (!ranges.empty()) ranges.back().end = piece.range.start;
    ranges.push_back({piece.range.start, contents_.end});
  }
  return ranges;
}

Task<absl::Status> Recovery::OpenTarget() {
  leveldb::Env* const files = &world_.files();
  const std::string& path = options_.to;
  for (const char* const name : {"/identity", "/log", "/store"}) {
    if (!storage::FileExists(files, path + name)) continue;
    co_return absl::AlreadyExistsError(
        absl::StrCat(path, " already holds data: recover into a new directory"));
  }
  CO_RETURN_IF_ERROR(CheckNoForeignFiles(files, path));
  CO_RETURN_IF_ERROR(storage::MakeDirectory(files, path));
  CO_ASSIGN_OR_RETURN(lock_, storage::DirectoryLock::Take(files, path));
  CO_ASSIGN_OR_RETURN(std::string log, storage::NewestGeneration(files, path + "/log"));
  CO_ASSIGN_OR_RETURN(log_, co_await storage::LogStore::Open(&world_, std::move(log), {}));
  CO_ASSIGN_OR_RETURN(store_,
                      co_await storage::Store::Open(&world_, {.directory = path + "/store"}));
  co_return absl::OkStatus();
}

Task<absl::Status> Recovery::WriteRows(std::vector<storage::Row> rows) {
  constexpr size_t kBatchBytes = 1 << 20;
  for (auto row = rows.begin(); row != rows.end();) {
    storage::ApplyBatch batch(store_->epoch());
    for (; row != rows.end() && batch.bytes() < kBatchBytes; ++row) {
      batch.Put(row->key, row->timestamp, row->value);
      newest_ = std::max(newest_, row->timestamp);
    }
    CO_RETURN_IF_ERROR(co_await store_->Write(std::move(batch)));
  }
  co_return absl::OkStatus();
}

Task<absl::Status> Recovery::CopyRows() {
  CO_RETURN_IF_ERROR(co_await WriteRows(system_rows_));
  for (const Piece& piece : plan_.sources) {
    if (piece.replica == nullptr) continue;
    for (const KeyRange& keys : contents_.keys) {
      KeyRange rest = txn::Intersection(piece.range, keys);
      while (!rest.empty()) {
        CO_ASSIGN_OR_RETURN(std::vector<storage::Row> rows, NextPage(piece, &rest));
        CO_RETURN_IF_ERROR(co_await WriteRows(std::move(rows)));
      }
    }
  }
  co_return absl::OkStatus();
}

Task<absl::Status> Recovery::WriteReplica(ShardRecord shard) {
  storage::ApplyBatch batch(store_->epoch());
  batch.PutState(shard.group, txn::kShardMetaKey,
                 txn::EncodeShardMeta({.descriptor = shard.descriptor, .marks = {}}));
  batch.SetApplied(shard.group, paxos::EncodeAppliedState({.slot = kRecoveredSlot,
                                                           .timestamp = newest_,
                                                           .configuration = shard.configuration,
                                                           .configuration_slot = kRecoveredSlot,
                                                           .keys = shard.descriptor.keys}));
  batch.SetHorizon(shard.group, newest_);  // Older versions were not copied.
  CO_RETURN_IF_ERROR(co_await store_->Write(std::move(batch)));
  paxos::HardState state;
  state.self = shard.configuration.members().front().replica;
  state.ceiling = newest_;
  state.configuration = shard.configuration;
  state.configuration_slot = kRecoveredSlot;
  co_return co_await log_->Write(
      storage::LogWrite{.group = shard.group,
                        .meta = paxos::EncodeGroupMeta(state, nullptr),
                        .truncate_before = storage::Slot(kRecoveredSlot.value() + 1)});
}

Task<absl::Status> Recovery::FinishTarget() {
  const Founding founding =
      PlanFounding(&world_.random(), /*nodes=*/1, /*shards=*/1, /*replicas=*/1);
  Directory known;
  for (const KeyRange& range : NewRanges()) {
    const ShardRecord shard{.group = storage::GroupId(known.shards().size() + 1),
                            .descriptor = {.keys = range, .generation = 1},
                            .configuration = paxos::Configuration::Initial(founding.nodes),
                            .configured_at = kRecoveredSlot};
    known.Merge(shard);
    CO_RETURN_IF_ERROR(co_await WriteReplica(shard));
  }
  CO_RETURN_IF_ERROR(co_await store_->SyncApplied());
  // After an election, log timestamps can be a lease ahead of the clock, and with them the horizon.
  // The new cluster could not read until that time.
  if (const Timestamp now = world_.clocks().Realtime(); newest_ > now) {
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(std::min(newest_ - now, kHorizonWaitMax)));
  }
  leveldb::Env* const files = &world_.files();
  for (const char* const name : kInheritedFiles) {
    CO_ASSIGN_OR_RETURN(const std::optional<std::string> bytes,
                        storage::ReadWholeFile(files, absl::StrCat(options_.from[0], "/", name)));
    if (bytes) CO_RETURN_IF_ERROR(storage::WriteWholeFile(files, options_.to, name, *bytes));
  }
  // A survivor may hold data of a level that it had only promised.
  runtime::Level level = runtime::Level::k1;
  std::optional<TimeRecord> time;
  for (const auto& one : survivors_) {
    level = std::max(level, one->data().identity().levels.promised);
    // The old cluster's own time may have been ahead of every system clock (TT-CEILING).
    if (!one->data().time() || one->data().time()->masters.only_utc()) continue;
    const truetime::MasterSet first = {founding.nodes.front()};
    const Timestamp ceiling = std::max(newest_, one->data().time()->ceiling);
    time = {{1, first, first}, time ? std::max(ceiling, time->ceiling) : ceiling};
  }
  co_return DataDirectory::Make(
      files, options_.to, {founding.cluster, founding.nodes.front(), {level}}, {}, known, time);
}

}  // namespace

Task<absl::StatusOr<RecoveryReport>> Recover(runtime::World* world, RecoveryOptions options,
                                             ContentsReader read_contents) {
  Recovery recovery(world, std::move(options), std::move(read_contents));
  absl::StatusOr<RecoveryReport> report = co_await recovery.Run();
  co_await recovery.Close();
  co_return report;
}

}  // namespace cluster

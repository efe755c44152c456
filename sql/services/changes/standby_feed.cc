#include "sql/services/changes/standby_feed.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <deque>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "sql/engine/catalog/features.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/records/catalog_records.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/frame/settings/exact_time.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/types/error.h"
#include "sql/services/audit/auditing.h"
#include "sql/services/changes/lsn.h"
#include "sql/services/changes/slots.h"
#include "sql/services/changes/standby.pb.h"
#include "sql/services/changes/standby_keys.h"
#include "sql/services/changes/stream_messages.h"
#include "storage/key_encoding.h"
#include "txn/calls/shard_map.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace sql::changes {

using isochron::sql::StandbyBatch;
using runtime::Duration;
using runtime::Task;
using runtime::Timestamp;

namespace {

// --- The first copy ---

// Adds the cluster's level to the batch, and serializes it. The batch's rows must have been read
// before, so that the level is at least that of their writers.
std::string SealBatch(const Frame& frame, StandbyBatch batch) {
  batch.set_level(runtime::NumberOf(frame.session().database.world().level().get()));
  return batch.SerializeAsString();
}

// Returns the prefix of a sequence's counters, if the system row defines a sequence that keeps them
// in a table's own shards. The counters stay there after that table is dropped.
absl::StatusOr<std::optional<storage::Key>> CountersInOwnShards(const storage::Key& key,
                                                                const std::string& value) {
  if (!key.starts_with(SystemPrefix(SystemRows::kTables))) return std::nullopt;
  ASSIGN_OR_RETURN(const std::shared_ptr<Object> object, DecodeObject(value));
  const Table* const table = object->As<Table>();
  if (table == nullptr || !table->sequence) return std::nullopt;
  const std::optional<TableId> home = table->sequence->home;
  if (!home || !HasOwnShards(*home)) return std::nullopt;
  return CounterPrefix(table->id, home);
}

// Sends each page of `range` as a batch, unless `sink` is null. If the rows mention a table with
// its own shards, that table is added to `with_own_shards`.
Task<absl::Status> CopyRangeForStandby(Frame* frame, txn::ReadOnly* snapshot,
                                       storage::KeyRange range, std::set<TableId>* with_own_shards,
                                       ResultSink* sink) {
  for (txn::RangeReader rows(snapshot, {.range = range}); !rows.done();) {
    CO_ASSIGN_OR_RETURN(std::vector<txn::ScannedRow> page, co_await rows.Next());
    const std::optional<txn::ScanQuery> rest = rows.position();
    StandbyBatch batch;
    batch.set_next(rest ? rest->range.start : range.end);
    for (txn::ScannedRow& row : page) {
      if (IsLocalToCluster(row.key)) continue;
      if (const auto table = OwnShardsTableOf(row.key)) with_own_shards->insert(*table);
      CO_ASSIGN_OR_RETURN(const auto counters, CountersInOwnShards(row.key, row.value));
      if (counters) with_own_shards->insert(TableOfKey(*counters));
      StandbyBatch::Write& write = *batch.add_writes();
      write.set_key(std::move(row.key));
      write.set_value(std::move(row.value));
    }
    if (sink == nullptr) continue;
    CO_RETURN_IF_ERROR(co_await sink->PutCopyData(SealBatch(*frame, std::move(batch))));
  }
  co_return absl::OkStatus();
}

// Sends the system rows, unless `sink` is null, and returns the tables that have their own shards.
Task<absl::StatusOr<std::set<TableId>>> CopySystemRowsForStandby(Frame* frame,
                                                                 txn::ReadOnly* snapshot,
                                                                 ResultSink* sink) {
  std::set<TableId> tables;
  for (const storage::KeyRange& range : StandbySystemRanges())
    CO_RETURN_IF_ERROR(co_await CopyRangeForStandby(frame, snapshot, range, &tables, sink));
  co_return tables;
}

Task<absl::Status> SendStandbyCopy(Frame* frame, Timestamp at,
                                   std::optional<storage::KeyRange> range, ResultSink* sink) {
  txn::Gateway& gateway = frame->session().database.gateway();
  const auto snapshot = gateway.BeginReadOnly(txn::ReadBound::At(at));
  std::set<TableId> tables;
  if (range) co_return co_await CopyRangeForStandby(frame, snapshot.get(), *range, &tables, sink);
  CO_ASSIGN_OR_RETURN(tables, co_await CopySystemRowsForStandby(frame, snapshot.get(), sink));
  StandbyBatch last;
  for (const storage::KeyRange& keys : txn::CutAtShards(gateway.map(), StandbyDataRanges(tables))) {
    StandbyBatch::Range& piece = *last.add_pieces();
    piece.set_start(keys.start);
    piece.set_end(keys.end);
  }
  co_return co_await sink->PutCopyData(SealBatch(*frame, std::move(last)));
}

absl::StatusOr<storage::Key> TakeHexKey(CommandWords* words) {
  ASSIGN_OR_RETURN(const std::string digits, words->TakeName());
  if (digits.size() % 2 != 0 || !std::ranges::all_of(digits, absl::ascii_isxdigit))
    return SqlError(sqlstate::kInvalidParameter, "a key consists of pairs of hexadecimal digits");
  return absl::HexStringToBytes(digits);
}

absl::StatusOr<std::optional<storage::KeyRange>> TakeCopiedRange(CommandWords* words) {
  if (CommandWords(*words).End().ok()) return std::nullopt;
  storage::KeyRange range;
  ASSIGN_OR_RETURN(range.start, TakeHexKey(words));
  ASSIGN_OR_RETURN(range.end, TakeHexKey(words));
  RETURN_IF_ERROR(words->End());
  if (range.start < TableRange(TableId(1)).start || range.end <= range.start)
    return SqlError(sqlstate::kInvalidParameter, "the range is empty, or has system rows");
  return range;
}

// --- The stream ---

// The standby commits a window at once. While it catches up, a window with more than
// kStandbyWindowBytes halves the length of the next one, and a smaller window doubles it.
constexpr Duration kStandbyWindowMin = std::chrono::seconds(1);
constexpr Duration kStandbyWindowMax = std::chrono::minutes(1);
constexpr size_t kStandbyWindowBytes = 4 << 20;
// ReadWindow() returns when it has this much to send.
constexpr size_t kStandbyQueueBytes = 4 << 20;

class StandbyStream final : public MessageStream {
 public:
  StandbyStream(Frame* frame, Timestamp after) : frame_(*frame), read_(after), passed_(after) {}

  Task<absl::Status> ReadWindow(Timestamp through) override;
  absl::StatusOr<std::optional<StreamMessage>> Next() override;
  Timestamp passed() const override { return passed_; }

 private:
  // A Window starts at `read_`. Its system rows come first, because they name the other ranges.
  struct Window {
    Timestamp end;
    std::unique_ptr<txn::ReadOnly> snapshot;
    std::optional<txn::VersionReader> unread = {};
    bool has_system_rows = false;
    // This maps the start of each shard's range to the last key that was read in the shard.
    std::map<storage::Key, storage::Key> last_keys = {};
    size_t bytes = 0;  // The window's messages so far have this size.
  };

  void BeginReading(std::vector<storage::KeyRange> ranges, Window* window) const;
  Task<absl::Status> ReadPage(Window* window);
  Task<absl::Status> AddEarlyCounters(const Window* window, StandbyBatch* batch);
  void EndWindow(const Window& window);
  void Queue(Lsn position, std::string data);

  Frame& frame_;
  txn::Gateway& gateway_ = frame_.session().database.gateway();
  Timestamp read_;  // The windows up to here are sent or queued.
  Timestamp passed_;
  // The set has each table with its own shards that had keys at the stream's start or later.
  std::optional<std::set<TableId>> with_own_shards_;
  Duration length_ = kStandbyWindowMin;
  std::optional<Window> window_;
  std::deque<StreamMessage> queued_;
  size_t queued_bytes_ = 0;
};

Task<absl::Status> StandbyStream::ReadWindow(Timestamp through) {
  if (!with_own_shards_) {
    const auto start = gateway_.BeginReadOnly(txn::ReadBound::At(read_));
    CO_ASSIGN_OR_RETURN(with_own_shards_,
                        co_await CopySystemRowsForStandby(&frame_, start.get(), nullptr));
  }
  for (queued_bytes_ = 0; queued_bytes_ < kStandbyQueueBytes && (window_ || read_ < through);) {
    if (!window_) {
      const Timestamp end = std::min(through, read_ + length_);
      window_ = Window{end, gateway_.BeginReadOnly(txn::ReadBound::At(end))};
      BeginReading(StandbySystemRanges(), &*window_);
    }
    CO_RETURN_IF_ERROR(co_await ReadPage(&*window_));
    if (!window_->unread->done()) continue;
    if (std::exchange(window_->has_system_rows, true)) {
      EndWindow(*window_);
      window_.reset();
    } else {
      BeginReading(StandbyDataRanges(*with_own_shards_), &*window_);
    }
  }
  co_return absl::OkStatus();
}

void StandbyStream::BeginReading(std::vector<storage::KeyRange> ranges, Window* window) const {
  for (storage::KeyRange& range : txn::CutAtShards(gateway_.map(), ranges))
    window->last_keys.try_emplace(std::move(range.start));
  storage::VersionQuery query{.ranges = std::move(ranges), .after = read_, .whole_ranges = true};
  window->unread = txn::ReadShardsAtOnce(window->snapshot.get(), gateway_.map(), std::move(query));
}

Task<absl::Status> StandbyStream::ReadPage(Window* window) {
  CO_ASSIGN_OR_RETURN(std::vector<storage::KeyVersion> page, co_await window->unread->Next());
  StandbyBatch batch;
  for (storage::KeyVersion& version : page) {
    if (version.end) {
      StandbyBatch::Range& deleted = *batch.add_deleted();
      deleted.set_start(std::move(version.key));
      deleted.set_end(*std::move(version.end));
      batch.set_last_commit(std::max(batch.last_commit(), version.timestamp.nanoseconds()));
      continue;
    }
    // The newest version of a key comes first, but the pages of several shards are mixed.
    storage::Key& last = std::prev(window->last_keys.upper_bound(version.key))->second;
    if (version.key == last || IsLocalToCluster(version.key)) continue;
    last = version.key;
    if (const auto table = OwnShardsTableOf(version.key)) with_own_shards_->insert(*table);
    batch.set_last_commit(std::max(batch.last_commit(), version.timestamp.nanoseconds()));
    StandbyBatch::Write& write = *batch.add_writes();
    write.set_key(std::move(version.key));
    if (version.value) write.set_value(*std::move(version.value));
  }
  if (batch.writes().empty() && batch.deleted().empty()) co_return absl::OkStatus();
  if (!window->has_system_rows) CO_RETURN_IF_ERROR(co_await AddEarlyCounters(window, &batch));
  const Timestamp end = window->end;
  if (window->bytes == 0) {
    Queue(LsnOfCommit(end), "B" + BigEndian<8>(LsnOfCommit(end)) +
                                BigEndian<8>(ToTimestamptz(end)) + BigEndian<4>(XidOf(end)));
  }
  // The standby cannot take a batch for a Commit message, because no field's tag is the byte 'C'.
  Queue(LsnOfCommit(end), SealBatch(frame_, std::move(batch)));
  window->bytes += queued_.back().data.size();
  co_return absl::OkStatus();
}

// A transaction draws from its new sequence before it commits the definitions. The counter may thus
// be older than the window, and lie in shards that the earlier windows have not read.
Task<absl::Status> StandbyStream::AddEarlyCounters(const Window* window, StandbyBatch* batch) {
  std::vector<storage::Key> prefixes;
  for (const StandbyBatch::Write& write : batch->writes()) {
    if (!write.has_value()) continue;
    CO_ASSIGN_OR_RETURN(const auto counters, CountersInOwnShards(write.key(), write.value()));
    if (counters) prefixes.push_back(*counters);
  }
  for (const storage::Key& prefix : prefixes) {
    if (with_own_shards_) with_own_shards_->insert(TableOfKey(prefix));
    CO_ASSIGN_OR_RETURN(
        std::vector<txn::ScannedRow> rows,
        co_await txn::ReadAllRows(window->snapshot.get(), storage::PrefixRange(prefix)));
    for (txn::ScannedRow& row : rows) {
      StandbyBatch::Write& write = *batch->add_writes();
      write.set_key(std::move(row.key));
      write.set_value(std::move(row.value));
    }
  }
  co_return absl::OkStatus();
}

void StandbyStream::EndWindow(const Window& window) {
  const Timestamp end = window.end;
  if (window.bytes > 0) {
    Queue(LsnAfter(end), "C" + BigEndian<1>(0) + BigEndian<8>(LsnOfCommit(end)) +
                             BigEndian<8>(LsnAfter(end)) + BigEndian<8>(ToTimestamptz(end)));
  }
  const Duration length = end - std::exchange(read_, end);
  length_ = std::clamp(window.bytes > kStandbyWindowBytes ? length / 2 : 2 * length,
                       kStandbyWindowMin, kStandbyWindowMax);
}

void StandbyStream::Queue(Lsn position, std::string data) {
  queued_.push_back({.lsn = position, .data = std::move(data)});
  queued_bytes_ += queued_.back().data.size();
}

absl::StatusOr<std::optional<StreamMessage>> StandbyStream::Next() {
  if (queued_.empty()) {
    passed_ = read_;
    return std::nullopt;
  }
  StreamMessage message = std::move(queued_.front());
  queued_.pop_front();
  return message;
}

}  // namespace

Task<absl::Status> PrepareToFeedStandby(Frame* frame, const char* command) {
  LoopShared& database = frame->session().database;
  CO_RETURN_IF_ERROR(co_await database.world().level().Require(runtime::feature::kStandby));
  CO_ASSIGN_OR_RETURN(const CatalogLease newest, co_await database.catalogs().Newest());
  // A standby gets all databases, and the verifiers of all passwords.
  CO_RETURN_IF_ERROR(Rights(*newest.catalog, frame->user()).RequireSuperuser("feed a standby"));
  if (!newest.catalog->holds_roles())
    CO_RETURN_IF_ERROR(co_await database.schema().TakeOverRoles());
  AuditRecord record{.event = "standby", .command = command};
  co_return co_await AuditRequest(frame, std::move(record));
}

Task<absl::Status> CopyForStandby(Frame* frame, CommandWords words, ResultSink* sink) {
  CO_ASSIGN_OR_RETURN(const std::string position, words.TakeName());
  CO_ASSIGN_OR_RETURN(const Lsn lsn, ParseLsn(position));
  CO_ASSIGN_OR_RETURN(std::optional<storage::KeyRange> range, TakeCopiedRange(&words));
  CO_RETURN_IF_ERROR(co_await PrepareToFeedStandby(frame, kStandbyCopyCommand));
  const Timestamp at = TimestampAt(lsn);
  CO_ASSIGN_OR_RETURN(const Timestamp end, EndOfStream(*frame));
  if (at > end + std::chrono::minutes(1))
    co_return SqlError(sqlstate::kInvalidParameter, "the position is in the future");
  CO_RETURN_IF_ERROR(co_await sink->BeginCopyOut({.binary = true}));
  CO_RETURN_IF_ERROR(
      ExplainLostHistory(co_await SendStandbyCopy(frame, at, std::move(range), sink), at));
  co_return co_await sink->EndCopyOut();
}

// A recovered cluster may lack commits that its standby has, although it can read at the standby's
// position. It can never read at its slot's position, so this function tries that (SB-WINDOW).
Task<absl::Status> CheckSlotCanFeedStandby(Frame* frame, const Slot* slot, Timestamp position) {
  ErrorReport refusal{.sqlstate = sqlstate::kNotInPrerequisiteState,
                      .message = absl::StrCat("replication slot \"", slot->name, "\" "),
                      .hint = "Only a new standby can follow again."};
  if (position < slot->confirmed) {
    refusal.message += "has moved past the standby's position";
    co_return SqlError(refusal);
  }
  txn::Gateway& gateway = frame->session().database.gateway();
  const auto snapshot = gateway.BeginReadOnly(txn::ReadBound::At(slot->confirmed));
  std::vector<storage::Key> any_key = {SystemPrefix(SystemRows::kCatalogVersion)};
  const absl::Status read = (co_await snapshot->Get(std::move(any_key))).status();
  if (read.ok() || ReportOf(read).sqlstate != sqlstate::kSnapshotTooOld) co_return read;
  refusal.message += "has lost its history";
  refusal.detail =
      "The standby was away for longer than isochron.history_hold_limit, or the first cluster was "
      "recovered.";
  co_return SqlError(refusal);
}

std::unique_ptr<MessageStream> OpenStandbyStream(Frame* frame, Timestamp after) {
  return std::make_unique<StandbyStream>(frame, after);
}

}  // namespace sql::changes

#include "sql/services/audit/audit_trail.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <iterator>
#include <list>
#include <optional>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/random.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/metrics/log.h"
#include "runtime/metrics/metrics.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/event.h"
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/when.h"
#include "runtime/world/blocking.h"
#include "runtime/world/clocks.h"
#include "runtime/world/experiments.h"
#include "sql/engine/catalog/features.h"
#include "sql/engine/catalog/stripes.h"
#include "sql/engine/types/error.h"
#include "sql/services/audit/audit_rows.h"
#include "sql/services/audit/features.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace sql {

using runtime::Duration;
using runtime::Task;
using runtime::Timestamp;

namespace {

// The records of this time share one write to the file, and one transaction.
constexpr Duration kAuditBatchTime = std::chrono::milliseconds(500);
// A commit whose outcome was unknown wakes nobody when it completes, so the node also polls.
constexpr Duration kAuditPollEvery = std::chrono::minutes(1);
constexpr Duration kAuditSweepEvery = std::chrono::hours(1);
constexpr Duration kAuditCloseMax = std::chrono::milliseconds(300);
constexpr size_t kAuditBatchRows = 500;
// The pages of all stripes are moved together, and must fit into the buffer of one transaction.
constexpr size_t kAuditStripePageRows = 100;
constexpr size_t kAuditStripePageBytes = 32 << 10;

// The rate of one event that any client can cause at will.
struct AuditAllowance {
  // Counts the record if it does not admit it.
  bool Admits(const AuditRecord& record) {
    constexpr size_t kSparedMax = 1000;
    const runtime::MonotonicTime now = runtime::Now();
    const runtime::MonotonicTime paid =
        std::max(paid_until, now) + AuditTrail::kFailedLoginInterval;
    if (paid <= now + AuditTrail::kFailedLoginsBurst * AuditTrail::kFailedLoginInterval) {
      paid_until = paid;
      return true;
    }
    // One role's flood must not hide the others. The name in a failed login proves nothing.
    if (event != "login_failed" && spared.size() < kSparedMax &&
        spared.emplace(record.user, record.objects).second)
      return true;
    ++counted;
    return false;
  }

  std::string_view event;
  const char* others;  // It follows their number.
  // Each record within the rate moves this on by one interval.
  runtime::MonotonicTime paid_until = runtime::MonotonicTime::Min();
  int64_t counted = 0;
  // The users and objects that have had a record beyond the rate since the last count.
  std::set<std::pair<std::string, std::vector<std::string>>> spared = {};
};

void ShowAuditFileState(runtime::World* world, bool fails) {
  world->metrics()
      .GetGauge("isochron_audit_files_failing",
                "1 if the last write to the node's audit files has failed", {})
      .Set(fails ? 1 : 0);
}

Task<absl::Status> AwaitAuditWork(runtime::Event* work) { co_return co_await work->Wait(); }

// Returns the rows of each reader's next page, and removes the readers that have ended or failed.
Task<std::vector<txn::ScannedRow>> ReadAuditPages(std::list<txn::RangeReader>* readers,
                                                  absl::Status* failure) {
  std::vector<Task<absl::StatusOr<std::vector<txn::ScannedRow>>>> reads;
  for (txn::RangeReader& reader : *readers) reads.push_back(reader.Next());
  auto pages = co_await runtime::WhenAll(std::move(reads));
  std::vector<txn::ScannedRow> rows;
  auto reader = readers->begin();
  for (absl::StatusOr<std::vector<txn::ScannedRow>>& page : pages) {
    failure->Update(page.status());
    if (page.ok()) std::ranges::move(*page, std::back_inserter(rows));
    reader = page.ok() && !reader->done() ? std::next(reader) : readers->erase(reader);
  }
  co_return rows;
}

}  // namespace

Task<absl::Status> AuditTrail::Batch::Write(txn::Transaction* transaction) const {
  for (const txn::Key& key : deleted) CO_RETURN_IF_ERROR(transaction->Delete(key));
  for (const AuditRecord& record : filed)
    CO_RETURN_IF_ERROR(PutTimedAuditRecord(record, /*filed=*/true, transaction));
  for (const AuditRecord& record : unfiled)
    CO_RETURN_IF_ERROR(PutTimedAuditRecord(record, /*filed=*/false, transaction));
  co_return absl::OkStatus();
}

Task<absl::Status> AuditTrail::Commit(Batch* batch) {
  if (batch->deleted.empty() && batch->filed.empty() && batch->unfiled.empty())
    co_return absl::OkStatus();
  CO_RETURN_IF_ERROR((co_await gateway_.Run(std::bind_front(&Batch::Write, batch))).status());
  *batch = Batch();
  co_return absl::OkStatus();
}

struct AuditTrail::Inbox {
  void Add(AuditRecord record) {
    work.Set();
    for (AuditAllowance& allowance : allowances) {
      if (allowance.event == record.event && !allowance.Admits(record)) return;
    }
    if (notes.size() < kQueuedMax) {
      notes.push_back(std::move(record));
    } else {
      ++lost;
    }
  }

  runtime::Event work;
  std::atomic<bool> has_new_rows = true;  // An earlier run of the node may have left some.
  std::atomic<bool> has_spread_rows = true;
  std::vector<AuditRecord> notes;
  std::array<AuditAllowance, 4> allowances = {{{"login_failed", "more logins failed"},
                                               {"refused", "more statements were refused"},
                                               {"identity", "more changes of identity"},
                                               {"signal", "more signals were sent"}}};
  size_t lost = 0;
};

AuditTrail::AuditTrail(runtime::World* world, truetime::TrueTime* truetime, txn::Gateway* gateway,
                       const AuditOptions& options)
    : world_(*world),
      truetime_(*truetime),
      gateway_(*gateway),
      files_{&world->files(), options.folder, options.make_folder},
      retention_(options.retention),
      inbox_(std::make_shared<Inbox>()),
      source_(absl::StrCat("node", world->node().value(), "-", absl::Hex(world->random().Next()))) {
}

AuditTrail::~AuditTrail() = default;

void AuditTrail::Start() {
  ShowAuditFileState(&world_, /*fails=*/false);
  scope_.Spawn(Run());
}

Task<void> AuditTrail::Close() {
  co_await scope_.Close();
  co_await FileNotes(/*closing=*/true);
  (co_await runtime::WithTimeout(kAuditCloseMax, CatchUp())).IgnoreError();
}

bool AuditTrail::is_on() const { return world_.level().Allows(runtime::feature::kAuditTrail); }

bool AuditTrail::spreads() const {
  return world_.level().Allows(runtime::feature::kSpreadAuditRows);
}

// A node whose clock is unsafe has an interval that may be very wide.
Timestamp AuditTrail::Now() const {
  return truetime_.TimeSafe() ? truetime_.Now().middle() : world_.clocks().Realtime();
}

void AuditTrail::NoteLogin(AuditRecord record, const absl::Status& outcome) {
  const bool failed = !outcome.ok();
  record.event = failed ? "login_failed" : "login";
  if (failed) record.detail = ReportOf(outcome).message;
  Note(std::move(record));
}

void AuditTrail::Note(AuditRecord record) {
  if (!is_on()) return;
  record.time = Now();
  record.Trim();
  home_.Post([inbox = inbox_, note = std::move(record)]() mutable { inbox->Add(std::move(note)); });
}

void AuditTrail::Wake(bool spread) {
  if (spread) inbox_->has_spread_rows = true;
  if (!inbox_->has_new_rows.exchange(true)) home_.Post([inbox = inbox_] { inbox->work.Set(); });
}

absl::Status AuditTrail::PutJobRecord(AuditRecord record, int64_t job,
                                      txn::Transaction* transaction) {
  if (!is_on()) return absl::OkStatus();
  record.application_name = absl::StrCat("job ", job);
  record.node = world_.node().value();
  record.of_change = true;
  // If the commit takes longer than a batch, the next poll finds the row.
  Wake(/*spread=*/false);
  return PutAuditRecord(std::move(record), transaction);
}

Task<void> AuditTrail::Run() {
  // A node that restarts often must sweep too.
  runtime::MonotonicTime next_sweep = runtime::Now() + kAuditPollEvery;
  while ((co_await runtime::SleepFor(kAuditBatchTime)).ok()) {
    inbox_->work.Reset();
    co_await FileNotes(/*closing=*/false);
    if (runtime::Now() >= next_sweep && is_on()) {
      next_sweep = runtime::Now() + kAuditSweepEvery;
      // The next sweep makes up for one that fails.
      (co_await RemoveExpired()).IgnoreError();
      (co_await FileNewRows(/*sweep=*/true, spreads())).IgnoreError();
    }
    if (!(co_await CatchUp()).ok()) continue;
    const absl::Status woken =
        co_await runtime::WithTimeout(kAuditPollEvery, AwaitAuditWork(&inbox_->work));
    if (absl::IsDeadlineExceeded(woken)) Wake(/*spread=*/true);
  }
}

Task<absl::Status> AuditTrail::CatchUp() {
  CO_RETURN_IF_ERROR(co_await StoreNotes());
  if (!inbox_->has_new_rows.exchange(false) || !is_on()) co_return absl::OkStatus();
  const bool spread = spreads() && inbox_->has_spread_rows.exchange(false);
  const absl::Status filed = co_await FileNewRows(/*sweep=*/false, spread);
  if (!filed.ok()) Wake(spread);
  co_return filed;
}

Task<absl::Status> AuditTrail::AppendToFile(std::vector<AuditRecord> records) {
  const absl::Status written = co_await runtime::RunBlocking(
      &world_.blocking(),
      [files = files_, all = std::move(records), now = Now(), after_error = file_fails_] {
        return files.Append(all, now, after_error);
      });
  ShowAuditFileState(&world_, !written.ok());
  if (!std::exchange(file_fails_, !written.ok()) && file_fails_) {
    world_.log().Write(runtime::Severity::kWarning, "audit.file_not_written",
                       {{"why", written.message()}});
  }
  co_return written;
}

// --- Notes ---

Task<void> AuditTrail::FileNotes(bool closing) {
  std::vector<AuditRecord> records = std::exchange(inbox_->notes, {});
  const bool has_counts =
      inbox_->lost > 0 || std::ranges::any_of(inbox_->allowances, [](const AuditAllowance& one) {
        return one.counted > 0;
      });
  if (has_counts && (closing || runtime::Now() >= next_count_)) {
    next_count_ = runtime::Now() + kAuditPollEvery;
    for (AuditAllowance& allowance : inbox_->allowances) {
      allowance.spared.clear();
      if (const int64_t count = std::exchange(allowance.counted, 0); count > 0) {
        records.push_back({.event = std::string(allowance.event),
                           .detail = absl::StrCat(count, " ", allowance.others),
                           .time = Now()});
      }
    }
    // This record must not be lost itself, so it waits for room in the queue.
    if (inbox_->lost > 0 && (closing || unstored_.size() + records.size() < kQueuedMax)) {
      records.push_back({.event = "gap",
                         .detail = absl::StrCat("the view lacks ", std::exchange(inbox_->lost, 0),
                                                " records; this node's files may have them"),
                         .time = Now()});
    }
  }
  if (records.empty()) co_return;
  for (AuditRecord& record : records) {
    record.node = world_.node().value();
    record.source = source_;
    record.number = ++last_number_;
  }
  const bool filed = (co_await AppendToFile(records)).ok();
  for (AuditRecord& record : records) {
    // The disk may be full if the file fails, and only the system rows then have room.
    record.is_spread = filed && spreads();
    if (unstored_.size() < kQueuedMax) {
      unstored_.push_back({std::move(record), filed});
    } else {
      ++inbox_->lost;
    }
  }
}

Task<absl::Status> AuditTrail::StoreNotes() {
  while (!unstored_.empty()) {
    const size_t count = std::min(unstored_.size(), kAuditBatchRows);
    Batch batch;
    for (size_t i = 0; i < count; ++i)
      (unstored_[i].filed ? batch.filed : batch.unfiled).push_back(unstored_[i].record);
    if (!batch.unfiled.empty()) inbox_->has_new_rows = true;
    CO_RETURN_IF_ERROR(co_await Commit(&batch));
    unstored_.erase(unstored_.begin(), unstored_.begin() + static_cast<ptrdiff_t>(count));
  }
  co_return absl::OkStatus();
}

// --- Rows ---

Task<absl::Status> AuditTrail::FileNewRows(bool sweep, bool spread) {
  CO_RETURN_IF_ERROR(co_await Commit(&unmoved_));
  const auto node = sweep ? std::nullopt : std::optional(world_.node().value());
  std::list<txn::RangeReader> unfiled;
  unfiled.emplace_back(txn::NewestPages(&gateway_),
                       txn::ScanQuery{.range = NewAuditRows(node), .rows_max = kAuditBatchRows});
  for (txn::KeyRange& range : spread ? SpreadNewAuditRows(node) : std::vector<txn::KeyRange>()) {
    unfiled.emplace_back(txn::NewestPages(&gateway_),
                         txn::ScanQuery{.range = std::move(range),
                                        .rows_max = kAuditStripePageRows,
                                        .bytes_max = kAuditStripePageBytes});
  }
  absl::Status failure;
  while (!unfiled.empty())
    CO_RETURN_IF_ERROR(co_await FileRows(co_await ReadAuditPages(&unfiled, &failure)));
  co_return failure;
}

Task<absl::Status> AuditTrail::FileRows(std::vector<txn::ScannedRow> rows) {
  const Timestamp left_before = Now() - kAuditSweepEvery;
  Batch batch;
  for (txn::ScannedRow& row : rows) {
    CO_ASSIGN_OR_RETURN(AuditRecord record, DecodeAuditRecord(row.value));
    if (record.node != world_.node().value() && record.time >= left_before) continue;
    record.is_spread = IsInStripe(row.key);
    if (record.is_spread) world_.experiments().Probe("sql.spread_audit_row_filed");
    batch.deleted.push_back(std::move(row.key));
    batch.filed.push_back(std::move(record));
  }
  if (batch.filed.empty()) co_return absl::OkStatus();
  std::ranges::sort(batch.filed, {}, [](const AuditRecord& record) {
    return std::tie(record.time, record.source, record.number);
  });
  CO_RETURN_IF_ERROR(co_await AppendToFile(batch.filed));
  unmoved_ = std::move(batch);
  co_return co_await Commit(&unmoved_);
}

Task<absl::Status> AuditTrail::RemoveExpired() {
  CO_RETURN_IF_ERROR(truetime_.CheckSafe());
  const Timestamp oldest = truetime_.Now().earliest - retention_;
  const absl::Status removed = co_await runtime::RunBlocking(
      &world_.blocking(), [files = files_, oldest] { return files.RemoveBefore(oldest); });
  if (!removed.ok()) {
    world_.log().Write(runtime::Severity::kWarning, "audit.file_not_removed",
                       {{"why", removed.message()}});
  }
  const std::vector<txn::KeyRange> ranges = FiledAuditRows(Timestamp::Min(), oldest);
  for (const txn::KeyRange& range : ranges) {
    txn::RangeReader expired(txn::NewestPages(&gateway_),
                             {.range = range, .rows_max = kAuditBatchRows});
    while (!expired.done()) {
      CO_ASSIGN_OR_RETURN(std::vector<txn::ScannedRow> rows, co_await expired.Next());
      Batch batch;
      for (txn::ScannedRow& row : rows) batch.deleted.push_back(std::move(row.key));
      CO_RETURN_IF_ERROR(co_await Commit(&batch));
    }
  }
  co_return absl::OkStatus();
}

}  // namespace sql

#include "sql/engine/exec/scan/index_reader.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/exec/read_ahead.h"
#include "sql/engine/exec/scan/batch_pass.h"
#include "sql/engine/exec/scan/bucket_merge.h"
#include "sql/engine/exec/scan/scan_program.h"
#include "sql/engine/exec/spill/kept_buffer.h"
#include "sql/engine/exec/step.h"
#include "sql/engine/exec/usage_tally.h"
#include "sql/engine/plan/column_masks.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/internal_error.h"

namespace sql {

using runtime::Task;

namespace {

void AddSlots(const Expression& expression, std::vector<size_t>* slots) {
  if (const auto* const column = std::get_if<ColumnRef>(&expression.node)) {
    slots->push_back(column->slot);
  }
  for (const ExpressionPtr& part : PartsOf(expression)) AddSlots(*part, slots);
}

bool CanFilterEntries(const ScanPlan& plan, const IndexCodec& codec) {
  if (plan.filter == nullptr || plan.lock == RowLock::kNone) return false;
  std::vector<size_t> slots;
  AddSlots(*plan.filter, &slots);
  for (size_t& slot : slots) slot = plan.columns[slot];
  return codec.Covers(slots);
}

// Whether the scan must lock each row, even if its index entry has all the columns. Otherwise
// FOR UPDATE would not exclude a transaction that finds the row through another index.
bool LocksBeyondEntries(const ScanPlan& plan, const ExecutionContext& context) {
  if (plan.lock == RowLock::kPlain || plan.lock == RowLock::kNone) return false;
  // The entries are enough for a foreign key. Its search for children has no access for writes.
  if (context.is_referential_action || context.writes == nullptr) return false;
  return plan.index != &plan.table->primary();
}

uint64_t CountFound(const txn::Values& values) {
  return values.size() -
         static_cast<size_t>(std::count(values.begin(), values.end(), std::nullopt));
}

}  // namespace

txn::ColumnMask ColumnsLockedBy(const ScanPlan& plan, const Index& index,
                                const ExecutionContext& context) {
  if (&index != &plan.table->primary()) return txn::kAllColumns;
  if (plan.lock == RowLock::kPlain) return MaskOfColumns(*plan.table, plan.columns);
  return plan.lock == RowLock::kExclusive ? context.changed_columns : txn::kAllColumns;
}

IndexReader::IndexReader(const ScanPlan* plan, ExecutionContext* context, const ScanPlan* counted)
    : plan_(*plan),
      counted_(counted != nullptr ? *counted : *plan),
      context_(*context),
      codec_(*context->catalog, *plan->table, *plan->index),
      spans_(plan, &codec_),
      covers_(codec_.Covers(plan->columns) && !LocksBeyondEntries(*plan, *context)),
      decoder_(&codec_, plan->columns),
      entry_fetch_(*plan->table, *plan->index),
      row_fetch_(*plan->table, plan->table->primary()) {
  if (plan_.partitions != nullptr) BrokenInvariant("a partitioned table is read as if it had rows");
  if (covers_) {
    filters_entries_ = plan_.filter != nullptr;
    return;
  }
  rows_codec_.emplace(*context->catalog, *plan->table, plan->table->primary());
  rows_decoder_.emplace(&*rows_codec_, plan->columns);
  filters_entries_ = CanFilterEntries(plan_, codec_);
}

void IndexReader::Omit(const std::vector<size_t>& columns, bool appends_stored) {
  if (covers_ && plan_.index != &plan_.table->primary()) return;
  (rows_decoder_ ? *rows_decoder_ : decoder_).Omit(columns);
  appends_stored_ = appends_stored;
}

absl::StatusOr<bool> IndexReader::DecodeRow(const RowDecoder& decoder, const txn::Key* key,
                                            std::string* value, Row* row) const {
  if (appends_stored_) row->reserve(plan_.columns.size() + 1);
  std::string* const buffer = appends_stored_ ? nullptr : value;
  if (key == nullptr) {
    RETURN_IF_ERROR(decoder.DecodeValue(*value, row, buffer));
  } else {
    ASSIGN_OR_RETURN(const bool own, decoder.Decode(*key, *value, row, buffer));
    if (!own) return false;
  }
  if (appends_stored_) row->emplace_back(std::move(*value));
  return true;
}

void IndexReader::Rewind() {
  run_ = {};
  entry_fetch_.Rewind();
  row_fetch_.Rewind();
  ClearBuffer(&unread_keys_);
  ClearBuffer(&unfollowed_entries_);
  ClearBuffer(&unfollowed_rows_);
}

ReadTask IndexReader::ReadEntries(std::vector<txn::Key> keys, std::vector<txn::Key>* kept) {
  if (const size_t count = entry_fetch_.keys(); keys.size() > count) {
    std::move(keys.begin() + static_cast<ptrdiff_t>(count), keys.end(),
              std::back_inserter(unread_keys_));
    keys.resize(count);
  }
  const ReadAhead::Source source{plan_.table, plan_.index, plan_.lock};
  if (!omits_keys_ || decoder_.needs_keys()) *kept = keys;
  return ReadAhead::Get(&context_, source, std::move(keys),
                        ColumnsLockedBy(plan_, *plan_.index, context_));
}

absl::Status IndexReader::AddEntries(std::vector<txn::Key>* kept, txn::Values* values, Found* found,
                                     std::vector<txn::Key>* row_keys) {
  entry_fetch_.Learn(*values);
  CountEntries(context_.links.usage, counted_, CountFound(*values));
  for (size_t i = 0; i < values->size(); ++i) {
    std::optional<std::string>& value = (*values)[i];
    if (!value) continue;
    CountFigure(context_, &StepFigures::read);
    RETURN_IF_ERROR(Add(kept->empty() ? nullptr : &(*kept)[i], &*value, found, row_keys));
  }
  return absl::OkStatus();
}

Task<absl::StatusOr<IndexReader::Found>> IndexReader::Get(std::vector<txn::Key> keys) {
  std::vector<txn::Key> kept;
  CO_ASSIGN_OR_RETURN(txn::ReadResult read, co_await ReadEntries(std::move(keys), &kept));
  Found found;
  std::vector<txn::Key> row_keys;
  CO_RETURN_IF_ERROR(AddEntries(&kept, &read.values, &found, &row_keys));
  if (!covers_) CO_RETURN_IF_ERROR(co_await Follow(std::move(row_keys), &found));
  co_return found;
}

absl::Status IndexReader::BeginScanning() {
  if (std::exchange(run_.has_scanned, true) || !plan_.filter_at_shards) return absl::OkStatus();
  return Guarded([&] { run_.filter_at_shards = ScanProgram::Make(plan_, context_); });
}

uint64_t IndexReader::CountPage(txn::ScanPage* page) const {
  if (run_.filter_at_shards != nullptr) return TakeTallies(&page->rows, context_.running);
  CountFigure(context_, &StepFigures::read, page->rows.size());
  return page->rows.size();
}

Task<absl::StatusOr<IndexReader::Found>> IndexReader::Scan(txn::UnreadRanges* unread,
                                                           size_t ranges_max, size_t rows_max,
                                                           bool backward) {
  CO_RETURN_IF_ERROR(BeginScanning());
  std::vector<txn::ScanQuery> queries = unread->NextQueries(ranges_max, rows_max, backward);
  const ReadAhead::Source source{plan_.table, plan_.index, plan_.lock};
  CO_ASSIGN_OR_RETURN(
      std::vector<txn::ScanPage> stored,
      co_await ReadAhead::ScanEach(&context_, source, std::move(queries), run_.filter_at_shards,
                                   ColumnsLockedBy(plan_, *plan_.index, context_)));
  Found found;
  uint64_t entries = 0;
  std::vector<txn::Key> row_keys;
  for (txn::ScanPage& part : stored) {
    entries += CountPage(&part);
    unread->Advance(&part);
    if (!omits_keys_) found.keys.reserve(found.keys.size() + part.rows.size());
    found.rows.reserve(found.rows.size() + part.rows.size());
    for (txn::ScannedRow& row : part.rows) {
      CO_RETURN_IF_ERROR(Add(&row.key, &row.value, &found, &row_keys));
    }
  }
  CountEntries(context_.links.usage, counted_, entries);
  if (!covers_) CO_RETURN_IF_ERROR(co_await Follow(std::move(row_keys), &found));
  co_return found;
}

Task<absl::StatusOr<IndexReader::Found>> IndexReader::Scan(BucketMerge* merge, size_t rows_max) {
  if (merge->must_read()) CO_RETURN_IF_ERROR(co_await ReadBuckets(merge, rows_max));
  Found found;
  std::vector<txn::Key> row_keys;
  for (txn::ScannedRow& entry : merge->Take(rows_max)) {
    CO_RETURN_IF_ERROR(Add(&entry.key, &entry.value, &found, &row_keys));
  }
  if (!covers_) CO_RETURN_IF_ERROR(co_await Follow(std::move(row_keys), &found));
  co_return found;
}

Task<absl::Status> IndexReader::ReadBuckets(BucketMerge* merge, size_t rows_max) {
  CO_RETURN_IF_ERROR(BeginScanning());
  std::vector<txn::ScanQuery> queries = merge->NextQueries(rows_max);
  const txn::ColumnMask columns = ColumnsLockedBy(plan_, *plan_.index, context_);
  // FOR UPDATE with a LIMIT must leave the first rows of the other buckets free.
  if (rows_max < kBatchRows && plan_.lock != RowLock::kPlain && plan_.lock != RowLock::kNone) {
    const ReadAhead::Source unlocked{plan_.table, plan_.index, RowLock::kNone};
    CO_ASSIGN_OR_RETURN(
        const std::vector<txn::ScanPage> seen,
        co_await ReadAhead::ScanEach(&context_, unlocked, std::move(queries), nullptr, columns));
    queries = merge->Narrow(seen, rows_max);
  }
  const ReadAhead::Source source{plan_.table, plan_.index, plan_.lock};
  CO_ASSIGN_OR_RETURN(std::vector<txn::ScanPage> pages,
                      co_await ReadAhead::ScanEach(&context_, source, std::move(queries),
                                                   run_.filter_at_shards, columns));
  for (txn::ScanPage& page : pages) CountEntries(context_.links.usage, counted_, CountPage(&page));
  merge->Add(std::move(pages));
  co_return absl::OkStatus();
}

Task<absl::StatusOr<IndexReader::Found>> IndexReader::More() {
  if (unfollowed_rows_.empty()) co_return co_await Get(std::exchange(unread_keys_, {}));
  Found found{.keys = std::exchange(unfollowed_entries_, {}), .rows = {}};
  CO_RETURN_IF_ERROR(co_await Follow(std::exchange(unfollowed_rows_, {}), &found));
  co_return found;
}

absl::Status IndexReader::Add(txn::Key* key, std::string* value, Found* found,
                              std::vector<txn::Key>* row_keys) const {
  if (covers_ || filters_entries_) {
    Row row;
    ASSIGN_OR_RETURN(const bool own, covers_ ? DecodeRow(decoder_, key, value, &row)
                                             : decoder_.Decode(*key, *value, &row));
    if (!own) return absl::OkStatus();
    if (filters_entries_) {
      ASSIGN_OR_RETURN(const bool holds, Holds(*plan_.filter, On(&context_, &row)));
      if (!holds) CountFigure(context_, &StepFigures::removed);
      if (!holds) return absl::OkStatus();
    }
    if (covers_) found->rows.push_back(std::move(row));
  } else if (!codec_.Has(*key)) {
    return absl::OkStatus();
  }
  if (!covers_) {
    ASSIGN_OR_RETURN(txn::Key row_key, codec_.RowKey(*key, *value));
    row_keys->push_back(std::move(row_key));
  }
  if (!omits_keys_) found->keys.push_back(std::move(*key));
  return absl::OkStatus();
}

Task<absl::Status> IndexReader::Follow(std::vector<txn::Key> row_keys, Found* found) {
  const ReadAhead::Source source{plan_.table, &plan_.table->primary(), plan_.lock};
  size_t kept = 0;
  size_t begin = 0;
  for (size_t fetched = 0; begin < row_keys.size() && fetched < kBatchBytes;) {
    const size_t end = std::min(row_keys.size(), begin + row_fetch_.keys());
    std::vector<txn::Key> keys(row_keys.begin() + static_cast<ptrdiff_t>(begin),
                               row_keys.begin() + static_cast<ptrdiff_t>(end));
    CO_ASSIGN_OR_RETURN(txn::ReadResult read,
                        co_await ReadAhead::Get(&context_, source, std::move(keys),
                                                ColumnsLockedBy(plan_, *source.index, context_)));
    txn::Values& values = read.values;
    fetched += row_fetch_.Learn(values);
    CountUse(context_.links.usage, *plan_.table, plan_.index, Use::kRowsFetched,
             CountFound(values));
    for (size_t i = begin; i < end; ++i) {
      std::optional<std::string>& value = values[i - begin];
      Row row;
      bool exists = false;
      if (value) {
        CountFigure(context_, &StepFigures::read);
        CO_ASSIGN_OR_RETURN(exists, DecodeRow(*rows_decoder_, &row_keys[i], &*value, &row));
      }
      // Without locks, the row may have changed since its entry was read.
      if (plan_.lock == RowLock::kNone && !exists) continue;
      if (!exists) {
        co_return SqlError(sqlstate::kDataCorrupted,
                           absl::StrCat("index \"", plan_.index->name, "\" of table \"",
                                        plan_.table->name, "\" has an entry without a row"));
      }
      if (plan_.filter != nullptr && !filters_entries_) {
        CO_ASSIGN_OR_RETURN(const bool holds, Holds(*plan_.filter, On(&context_, &row)));
        if (!holds) CountFigure(context_, &StepFigures::removed);
        if (!holds) continue;
      }
      found->rows.push_back(std::move(row));
      if (kept != i) found->keys[kept] = std::move(found->keys[i]);
      ++kept;
    }
    begin = end;
  }
  const auto followed = static_cast<ptrdiff_t>(begin);
  unfollowed_entries_.assign(found->keys.begin() + followed, found->keys.end());
  unfollowed_rows_.assign(row_keys.begin() + followed, row_keys.end());
  found->keys.resize(kept);
  co_return absl::OkStatus();
}

}  // namespace sql

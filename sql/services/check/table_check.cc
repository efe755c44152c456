#include "sql/services/check/table_check.h"

#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/plan/definitions/key_libraries.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/internal_error.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace sql::check {

using runtime::Task;

TableCheck::TableCheck(const Subject* subject, pb::Progress* progress)
    : subject_(*subject),
      table_(*subject->table),
      progress_(*progress),
      position_(*progress->mutable_position()),
      codec_(subject->catalog(), table_, table_.primary()),
      rows_(subject->catalog(), table_) {
  position_.mutable_found()->Resize(static_cast<int>(table_.indexes.size()), 0);
}

absl::Status TableCheck::Bind() {
  std::vector<Problem> unchecked;
  const auto note = [&unchecked](Problem problem, const absl::Status& error) {
    if (error.ok() || !IsCausedByData(error)) return error;
    const ErrorReport why = ReportOf(error);
    problem.problem = "it cannot be checked: " + why.message;
    if (!why.hint.empty()) problem.remedy = why.hint;
    unchecked.push_back(std::move(problem));
    return absl::OkStatus();
  };
  const absl::Status bound = constraints_.emplace(&subject_).Bind({}, &unchecked);
  if (!bound.ok()) constraints_.reset();
  RETURN_IF_ERROR(note({"constraints", "", "", "Mend the table's definition."}, bound));
  for (const Index& index : table_.indexes) {
    std::unique_ptr<IndexCheck>& check = indexes_.emplace_back();
    if (&index != &table_.primary()) check = std::make_unique<IndexCheck>(&subject_, &index);
    const absl::Status usable = check ? check->Bind() : CheckKeysAreCurrent(table_, index);
    if (!usable.ok()) check.reset();
    RETURN_IF_ERROR(note(OfIndex(table_, index, "", ""), usable));
  }
  // A check that goes on has reported these before.
  if (position_.stage() != pb::Position::ROWS || !position_.next().empty()) return absl::OkStatus();
  for (const Problem& problem : unchecked) subject_.problems->Add(&table_, problem);
  return absl::OkStatus();
}

Task<absl::Status> TableCheck::Step() {
  return position_.stage() == pb::Position::ROWS ? CheckRows() : CheckEntries();
}

Task<absl::StatusOr<std::vector<txn::ScannedRow>>> TableCheck::NextPage(const IndexCodec* codec) {
  // The rows of a page of entries are read together, and may be large.
  constexpr size_t kEntriesPerSearch = 64;
  txn::ScanQuery query{.range = codec->All()};
  if (!position_.next().empty()) query.range.start = position_.next();
  if (position_.stage() == pb::Position::SEARCH) query.rows_max = kEntriesPerSearch;
  txn::RangeReader reader(subject_.snapshot, std::move(query), RowLock::kPlain);
  reader.Keep([codec](const txn::ScannedRow& row) { return codec->Has(row.key); });
  CO_ASSIGN_OR_RETURN(std::vector<txn::ScannedRow> page, co_await reader.Next());
  position_.set_next(reader.done() ? "" : reader.position()->range.start);
  co_return page;
}

Task<absl::Status> TableCheck::CheckRows() {
  CO_ASSIGN_OR_RETURN(std::vector<txn::ScannedRow> page, co_await NextPage(&codec_));
  progress_.set_rows(progress_.rows() + page.size());
  std::vector<txn::ScannedRow> readable;
  std::vector<Row> rows;
  for (txn::ScannedRow& stored : page) {
    absl::StatusOr<std::optional<Row>> row = Guarded([&] { return rows_.Decode(stored); });
    if (!row.ok() && !IsCausedByData(row.status())) co_return row.status();
    if (!row.ok() || !row->has_value()) {
      subject_.problems->Add(&table_, {"rows", DescribeKey(subject_.catalog(), table_, stored.key),
                                       "a row cannot be read", "Restore the table from a backup."});
      continue;
    }
    if (codec_.KeyOf(**row) != stored.key) {
      subject_.problems->Add(
          &table_, OfIndex(table_, table_.primary(), DescribeRow(subject_.catalog(), table_, **row),
                           "a row is stored under another key than its values give"));
    }
    rows.push_back(**std::move(row));
    readable.push_back(std::move(stored));
  }
  if (constraints_) CO_RETURN_IF_ERROR(co_await constraints_->Test(&rows));
  for (int i = 0; i < position_.found_size(); ++i) {
    IndexCheck* const index = indexes_[static_cast<size_t>(i)].get();
    if (index == nullptr) continue;
    CO_ASSIGN_OR_RETURN(const uint64_t right, co_await index->FindEntries(&readable));
    position_.set_found(i, position_.found(i) + right);
  }
  if (position_.next().empty()) BeginNextIndex();
  co_return absl::OkStatus();
}

Task<absl::Status> TableCheck::CheckEntries() {
  // Another node may have begun with an index that this one cannot check.
  if (IndexCheck* const index = indexes_[position_.index()].get()) {
    CO_ASSIGN_OR_RETURN(std::vector<txn::ScannedRow> page, co_await NextPage(&index->codec()));
    index->KeepEntries(&page);
    const bool counts = position_.stage() == pb::Position::COUNT;
    if (counts) {
      position_.set_counted(position_.counted() + page.size());
    } else {
      CO_RETURN_IF_ERROR(co_await index->FindRows(&page));
    }
    if (!position_.next().empty()) co_return absl::OkStatus();
    if (counts && position_.counted() != position_.found(static_cast<int>(position_.index()))) {
      position_.set_stage(pb::Position::SEARCH);
      co_return absl::OkStatus();
    }
  }
  BeginNextIndex();
  co_return absl::OkStatus();
}

void TableCheck::BeginNextIndex() {
  position_.set_index(position_.index() + 1);
  position_.set_stage(position_.index() < indexes_.size() ? pb::Position::COUNT
                                                          : pb::Position::REPLICAS);
  position_.clear_next();
  position_.clear_counted();
}

}  // namespace sql::check

#include "sql/engine/migration/new_row_notes.h"

#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/exec/moved_rows.h"
#include "sql/engine/migration/build_keys.h"
#include "storage/key_range.h"

namespace sql {

// No build has the claim 0.
txn::Key PrefixOfNewRowNotes(const Table& table) {
  return LedgerPrefix(table.id, /*claim=*/0, table.primary().id);
}

NewRowNotes::NewRowNotes(const RowJob& rewrite, RowAccess* rows)
    : rows_(*rows),
      table_(*rewrite.inputs().front()),
      source_(*rewrite.context().before->FindTable(table_.id)),
      new_keys_(*rewrite.context().after, table_, table_.primary()),
      old_keys_(*rewrite.context().before, source_, source_.primary()),
      prefix_(PrefixOfNewRowNotes(source_)),
      reader_(rows, {.range = storage::PrefixRange(prefix_)}, RowLock::kShared) {}

runtime::Task<absl::Status> NewRowNotes::Take(const std::vector<txn::ScannedRow>* page) {
  for (const txn::ScannedRow& row : *page) {
    if (!old_keys_.Has(row.key)) continue;
    while (notes_.empty() && !reader_.done()) {
      CO_ASSIGN_OR_RETURN(std::vector<txn::ScannedRow> more, co_await reader_.Next());
      for (txn::ScannedRow& note : more) notes_.push_back(std::move(note.key));
    }
    is_new_.push_back(!notes_.empty() && notes_.front() == prefix_ + row.key);
    if (!is_new_.back()) continue;
    CO_RETURN_IF_ERROR(rows_.Delete(std::move(notes_.front())));
    notes_.pop_front();
  }
  co_return absl::OkStatus();
}

absl::Status NewRowNotes::Mark(const RowJob::Entries& entries) {
  for (const RowJob::Entry& entry : entries) {
    if (is_new_.empty() || !new_keys_.Has(entry.stored.key)) continue;
    if (is_new_.front()) RETURN_IF_ERROR(rows_.Delete(MoveMarksOf(entry.stored.key).start));
    is_new_.pop_front();
  }
  return absl::OkStatus();
}

}  // namespace sql

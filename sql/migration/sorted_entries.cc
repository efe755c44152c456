#include "sql/migration/sorted_entries.h"

#include <utility>

#include "runtime/interrupt.h"
#include "runtime/status_macros.h"

namespace sql {

namespace {

enum EntrySlot : uint8_t { kKeySlot, kValueSlot, kUniqueBytesSlot, kEntrySlots };

}  // namespace

SortedEntries::SortedEntries(const RowJob* job)
    : job_(*job),
      memory_(job->context().memory),
      sorter_({{.slot = kKeySlot, .type = Type{TypeId::kBytea}}}, &memory_) {}

absl::Status SortedEntries::Add(RowJob::Entries entries) {
  const runtime::SelfContained self_contained;
  for (RowJob::Entry& entry : entries) {
    Row row(kEntrySlots);
    row[kKeySlot] = Datum(std::move(entry.stored.key));
    row[kValueSlot] = Datum(std::move(entry.stored.value));
    row[kUniqueBytesSlot] = Datum(static_cast<int64_t>(entry.unique_bytes));
    RETURN_IF_ERROR(sorter_.Add(std::move(row)));
  }
  return absl::OkStatus();
}

absl::StatusOr<RowJob::Entry> SortedEntries::Take() {
  ASSIGN_OR_RETURN(const Row row, sorter_.Take());
  RowJob::Entry entry{.stored = {row[kKeySlot].text(), row[kValueSlot].text()}};
  const txn::Key& key = entry.stored.key;
  if (!taken_prefix_.empty() && key.starts_with(taken_prefix_)) return job_.Duplicate(entry);
  taken_prefix_.assign(key, 0, static_cast<size_t>(row[kUniqueBytesSlot].integer()));
  return entry;
}

}  // namespace sql

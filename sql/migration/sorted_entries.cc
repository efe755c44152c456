#include "sql/migration/sorted_entries.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "runtime/interrupt.h"
#include "runtime/status_macros.h"
#include "storage/key_encoding.h"
#include "txn/gateway/range_reader.h"
#include "txn/gateway/write_buffer.h"

namespace sql {

using runtime::Task;

namespace {

enum EntrySlot : uint8_t { kKeySlot, kValueSlot, kUniqueBytesSlot, kEntrySlots };

absl::string_view UniquePart(const RowJob::Entry& entry) {
  return absl::string_view(entry.stored.key).substr(0, entry.unique_bytes);
}

// The keys of an entry and of its possible duplicates.
txn::KeyRange KeysLike(const RowJob::Entry& entry) {
  if (entry.unique_bytes == 0) return txn::PointRange(entry.stored.key);
  return storage::PrefixRange(txn::Key(UniquePart(entry)));
}

bool IsOutOfOrder(const RowJob::Entry& first, const RowJob::Entry& second) {
  return second.stored.key <= first.stored.key ||
         (first.unique_bytes > 0 && absl::StartsWith(second.stored.key, UniquePart(first)));
}

}  // namespace

size_t BufferBytes(const RowJob::Entry& entry) {
  return txn::WriteBuffer::kWriteOverhead + entry.stored.key.size() + entry.stored.value.size();
}

Task<absl::StatusOr<RowJob::Entries>> AddSomeRows(RowJob* job, RowAccess* source,
                                                  std::vector<txn::ScannedRow>* rows,
                                                  size_t* next) {
  constexpr size_t kEntryBytesMax = 4 << 20;
  constexpr size_t kRowsAtOnce = 4;
  // A job without entries may need one read for each call.
  const size_t step = job->outputs().empty() ? rows->size() : kRowsAtOnce;
  RowJob::Entries entries;
  for (size_t bytes = 0; bytes < kEntryBytesMax && *next < rows->size();) {
    std::vector<txn::ScannedRow> some;
    while (some.size() < step && *next < rows->size())
      some.push_back(std::move((*rows)[(*next)++]));
    CO_ASSIGN_OR_RETURN(RowJob::Entries more, co_await job->Add(source, std::move(some)));
    for (RowJob::Entry& entry : more) bytes += BufferBytes(entries.emplace_back(std::move(entry)));
  }
  co_return entries;
}

SortedEntries::SortedEntries(const RowJob* job, txn::Gateway* gateway)
    : job_(*job),
      gateway_(*gateway),
      memory_(job->context().memory),
      sorter_({{.slot = kKeySlot, .type = Type{TypeId::kBytea}}}, &memory_) {}

absl::StatusOr<RowJob::Entries> SortedEntries::Add(RowJob::Entries entries, bool may_pass) {
  const runtime::SelfContained self_contained;
  if (may_pass && Passes(entries)) return entries;
  for (RowJob::Entry& entry : entries) {
    Row row(kEntrySlots);
    row[kKeySlot] = Datum(std::move(entry.stored.key));
    row[kValueSlot] = Datum(std::move(entry.stored.value));
    row[kUniqueBytesSlot] = Datum(static_cast<int64_t>(entry.unique_bytes));
    RETURN_IF_ERROR(sorter_.Add(std::move(row)));
  }
  return RowJob::Entries();
}

bool SortedEntries::Passes(const RowJob::Entries& entries) {
  if (entries.empty() || std::ranges::adjacent_find(entries, IsOutOfOrder) != entries.end()) {
    return false;
  }
  txn::KeyRange page{KeysLike(entries.front()).start, KeysLike(entries.back()).end};
  const auto after = passed_.lower_bound(page.end);
  if (after != passed_.begin() && std::prev(after)->second > page.start) return false;
  passed_.emplace_hint(after, std::move(page.start), std::move(page.end));
  return true;
}

Task<absl::StatusOr<RowJob::Entries>> SortedEntries::Take() {
  RowJob::Entries entries;
  for (size_t bytes = 0; bytes <= gateway_.options().write_bytes_max && remaining() > 0;) {
    CO_ASSIGN_OR_RETURN(const Row row, sorter_.Take());
    const RowJob::Entry& entry = entries.emplace_back(
        RowJob::Entry{.stored = {row[kKeySlot].text(), row[kValueSlot].text()},
                      .unique_bytes = static_cast<size_t>(row[kUniqueBytesSlot].integer())});
    if (!taken_prefix_.empty() && entry.stored.key.starts_with(taken_prefix_)) {
      co_return job_.Duplicate(entry);
    }
    taken_prefix_.assign(entry.stored.key, 0, entry.unique_bytes);
    bytes += BufferBytes(entry);
  }
  if (!passed_.empty()) CO_RETURN_IF_ERROR(co_await CheckAgainstWritten(&entries));
  co_return entries;
}

// Only this build writes the index, so a snapshot serves. The ranges of successive calls do not
// overlap, so each written entry is read at most once.
Task<absl::Status> SortedEntries::CheckAgainstWritten(const RowJob::Entries* entries) const {
  std::vector<const RowJob::Entry*> unique;
  for (const RowJob::Entry& entry : *entries) {
    if (entry.unique_bytes > 0) unique.push_back(&entry);
  }
  if (unique.empty()) co_return absl::OkStatus();
  const std::unique_ptr<txn::ReadOnly> written = gateway_.BeginReadOnly(txn::ReadBound::Strong());
  txn::RangeReader rows(written.get(),
                        {.range = {KeysLike(*unique.front()).start, KeysLike(*unique.back()).end}});
  auto next = unique.begin();
  while (!rows.done()) {
    CO_ASSIGN_OR_RETURN(const std::vector<txn::ScannedRow> page, co_await rows.Next());
    for (const txn::ScannedRow& row : page) {
      for (; next != unique.end() && UniquePart(**next) <= row.key; ++next) {
        if (absl::StartsWith(row.key, UniquePart(**next))) co_return job_.Duplicate(**next);
      }
    }
  }
  co_return absl::OkStatus();
}

}  // namespace sql

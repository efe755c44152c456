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
  entries.reserve(job->outputs().empty() ? 0 : rows->size() - *next);
  for (size_t bytes = 0; bytes < kEntryBytesMax && *next < rows->size();) {
    std::vector<txn::ScannedRow> some;
    some.reserve(step);
    while (some.size() < step && *next < rows->size()) {
      some.push_back(std::move((*rows)[(*next)++]));
    }
    CO_ASSIGN_OR_RETURN(RowJob::Entries more, co_await job->Add(source, std::move(some)));
    for (RowJob::Entry& entry : more) bytes += BufferBytes(entries.emplace_back(std::move(entry)));
  }
  co_return entries;
}

SortedEntries::SortedEntries(const RowJob* job, txn::Gateway* gateway)
    : job_(*job), gateway_(*gateway), sorter_(job->context().memory) {}

SortedEntries::Page SortedEntries::MakePage(RowJob::Entries entries) {
  if (std::ranges::adjacent_find(entries, IsOutOfOrder) == entries.end()) {
    return {.ascending = std::move(entries)};
  }
  return {.sorted = MakeEntryRun(entries)};
}

absl::StatusOr<RowJob::Entries> SortedEntries::Add(Page page, bool may_pass) {
  const runtime::SelfContained storing;
  if (!page.ascending.empty()) {
    if (may_pass && Passes(page.ascending)) return std::move(page.ascending);
    page.sorted = MakeEntryRun(page.ascending);
  }
  RETURN_IF_ERROR(sorter_.Add(std::move(page.sorted)));
  return RowJob::Entries();
}

absl::Status SortedEntries::Finish() {
  const runtime::SelfContained merging;
  return sorter_.Finish();
}

bool SortedEntries::Passes(const RowJob::Entries& ascending) {
  txn::KeyRange page{KeysLike(ascending.front()).start, KeysLike(ascending.back()).end};
  const auto after = passed_.lower_bound(page.end);
  if (after != passed_.begin() && std::prev(after)->second > page.start) return false;
  passed_.emplace_hint(after, std::move(page.start), std::move(page.end));
  return true;
}

absl::StatusOr<bool> SortedEntries::TakeDistinct(RowJob::Entries* entries) {
  const runtime::SelfContained merging;
  for (size_t bytes = 0; bytes <= gateway_.options().write_bytes_max && remaining() > 0;) {
    ASSIGN_OR_RETURN(RowJob::Entry taken, sorter_.Take());
    const RowJob::Entry& entry = entries->emplace_back(std::move(taken));
    if (!taken_prefix_.empty() && entry.stored.key.starts_with(taken_prefix_)) return false;
    taken_prefix_.assign(entry.stored.key, 0, entry.unique_bytes);
    bytes += BufferBytes(entry);
  }
  return true;
}

Task<absl::StatusOr<RowJob::Entries>> SortedEntries::Take() {
  RowJob::Entries entries;
  CO_ASSIGN_OR_RETURN(const bool distinct, TakeDistinct(&entries));
  if (!distinct) {
    co_return job_.Duplicate(entries.back());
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

#include "sql/engine/migration/sorted_entries.h"

#include <iterator>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "storage/key_encoding.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace sql {

using runtime::Task;

namespace {

// The keys of an entry and of its possible duplicates.
txn::KeyRange KeysLike(const ListedEntry& entry) {
  if (entry.unique.empty()) return txn::PointRange(txn::Key(entry.key));
  return storage::PrefixRange(txn::Key(entry.unique));
}

bool RepeatsUniquePart(absl::string_view unique, absl::string_view key) {
  return !unique.empty() && absl::StartsWith(key, unique);
}

// Returns SortedEntries::Page::keys, if there are entries and they ascend without duplicates.
std::optional<txn::KeyRange> KeysIfAscending(const EntryList& entries) {
  if (entries.empty()) return std::nullopt;
  ListedEntry last;
  for (const ListedEntry entry : entries) {
    if (entry.key <= last.key || RepeatsUniquePart(last.unique, entry.key)) return std::nullopt;
    last = entry;
  }
  return txn::KeyRange{KeysLike(*entries.begin()).start, KeysLike(last).end};
}

}  // namespace

SortedEntries::SortedEntries(const RowJob* job, txn::Gateway* gateway)
    : job_(*job), gateway_(*gateway), sorter_(job->context().memory) {}

Task<absl::StatusOr<SortedEntries::Page>> SortedEntries::MakePage(EntryList entries) {
  if (std::optional<txn::KeyRange> keys = KeysIfAscending(entries)) {
    co_return Page{.ascending = std::move(entries), .keys = *std::move(keys)};
  }
  CO_ASSIGN_OR_RETURN(EntryRun sorted, co_await MakeEntryRun(std::move(entries)));
  co_return Page{.sorted = std::move(sorted)};
}

Task<absl::StatusOr<EntryList>> SortedEntries::Add(Page page, bool may_pass) {
  if (!page.ascending.empty()) {
    if (may_pass && Passes(std::move(page.keys))) co_return std::move(page.ascending);
    CO_ASSIGN_OR_RETURN(page.sorted, co_await MakeEntryRun(std::move(page.ascending)));
  }
  const runtime::SelfContained storing;
  CO_RETURN_IF_ERROR(sorter_.Add(std::move(page.sorted)));
  co_return EntryList();
}

absl::Status SortedEntries::Finish() {
  const runtime::SelfContained merging;
  return sorter_.Finish();
}

bool SortedEntries::Passes(txn::KeyRange keys) {
  const auto after = passed_.lower_bound(keys.end);
  if (after != passed_.begin() && std::prev(after)->second > keys.start) return false;
  passed_.emplace_hint(after, std::move(keys.start), std::move(keys.end));
  return true;
}

std::optional<ListedEntry> SortedEntries::FindDuplicate(const EntryList& entries) {
  absl::string_view unique = taken_prefix_;
  for (const ListedEntry entry : entries) {
    if (RepeatsUniquePart(std::exchange(unique, entry.unique), entry.key)) return entry;
  }
  taken_prefix_ = std::string(unique);
  return std::nullopt;
}

Task<absl::StatusOr<EntryList>> SortedEntries::Take() {
  EntryList entries;
  std::optional<ListedEntry> duplicate;
  {
    const runtime::SelfContained merging;
    CO_ASSIGN_OR_RETURN(entries, sorter_.Take(gateway_.options().write_bytes_max));
    duplicate = FindDuplicate(entries);
  }
  if (duplicate) {
    co_return job_.Duplicate(duplicate->Copy());
  }
  if (!passed_.empty()) CO_RETURN_IF_ERROR(co_await CheckAgainstWritten(&entries));
  co_return entries;
}

// Only this build writes the index, so a snapshot serves. The ranges of successive calls do not
// overlap, so each written entry is read at most once.
Task<absl::Status> SortedEntries::CheckAgainstWritten(const EntryList* entries) const {
  std::vector<ListedEntry> unique;
  for (const ListedEntry entry : *entries) {
    if (!entry.unique.empty()) unique.push_back(entry);
  }
  if (unique.empty()) co_return absl::OkStatus();
  const std::unique_ptr<txn::ReadOnly> written = gateway_.BeginReadOnly(txn::ReadBound::Strong());
  txn::RangeReader rows(written.get(),
                        {.range = {KeysLike(unique.front()).start, KeysLike(unique.back()).end}});
  auto next = unique.begin();
  while (!rows.done()) {
    CO_ASSIGN_OR_RETURN(const std::vector<txn::ScannedRow> page, co_await rows.Next());
    for (const txn::ScannedRow& row : page) {
      for (; next != unique.end() && next->unique <= row.key; ++next) {
        if (absl::StartsWith(row.key, next->unique)) co_return job_.Duplicate(next->Copy());
      }
    }
  }
  co_return absl::OkStatus();
}

}  // namespace sql

#include "sql/services/check/index_check.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/exec/vector_upkeep.h"
#include "sql/engine/exec/write/constraints.h"
#include "sql/engine/exec/write/exclusion_check.h"
#include "sql/engine/exec/write/peer_indexes.h"
#include "sql/engine/expression/terms/inverted_index.h"
#include "sql/engine/print/names.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/internal_error.h"
#include "storage/key_encoding.h"

namespace sql::check {

using runtime::Task;

Problem OfIndex(const Table& table, const Index& index, std::string key, std::string problem) {
  return {"index " + QuoteIdentifier(index.name), std::move(key), std::move(problem),
          "REINDEX INDEX " + QuoteQualified(table.schema, index.name)};
}

IndexCheck::IndexCheck(const Subject* subject, const Index* index)
    : subject_(*subject),
      table_(*subject->table),
      index_(*index),
      codec_(subject->catalog(), table_, index_),
      rows_(subject->catalog(), table_),
      all_columns_(table_.columns.size()) {
  std::iota(all_columns_.begin(), all_columns_.end(), 0);
}

absl::Status IndexCheck::Bind() {
  ASSIGN_OR_RETURN(build_,
                   MakeTableJob({.table = table_.id, .fill = {index_.id}}, subject_.context));
  return absl::OkStatus();
}

// --- From rows to entries ---

Task<absl::StatusOr<uint64_t>> IndexCheck::FindEntries(const std::vector<txn::ScannedRow>* rows) {
  uint64_t right = 0;
  std::vector<Expected> expected;
  for (const txn::ScannedRow& row : *rows) {
    absl::StatusOr<RowJob::Entries> entries = co_await build_->Add(subject_.snapshot, {row});
    if (!entries.ok()) {
      if (!IsCausedByData(entries.status())) co_return entries.status();
      Problem problem = OfRow(row, "its expression fails for a row");
      problem.detail = ReportOf(entries.status()).message;
      problem.remedy = "Mend the function or the row, and then " + problem.remedy;
      subject_.problems->Add(&table_, problem);
      continue;
    }
    for (RowJob::Entry& entry : *entries) {
      expected.push_back({&row, std::move(entry)});
      if (expected.size() < kBatchRows) continue;
      CO_RETURN_IF_ERROR(co_await Compare(&expected));
      right += std::exchange(expected, {}).size();
    }
  }
  if (!expected.empty()) CO_RETURN_IF_ERROR(co_await Compare(&expected));
  co_return right + expected.size();
}

Task<absl::Status> IndexCheck::FollowMoves(std::vector<Expected>* expected) {
  if (!index_.of_vectors() || expected->empty()) co_return absl::OkStatus();
  const VectorIndex index(table_, index_);
  if (grown_ == nullptr) {
    const absl::StatusOr<GrownLeavesPtr> read = co_await ReadGrownLeaves(
        subject_.snapshot, {.lock = RowLock::kPlain}, &index, /*cache=*/nullptr);
    if (!read.ok() && !absl::IsDataLoss(read.status())) co_return read.status();
    if (!read.ok())
      subject_.problems->Add(&table_, OfIndex(table_, index_, "", "its leaves cannot be read"));
    grown_ = read.value_or(std::make_shared<const GrownLeaves>());
  }
  std::vector<txn::Key> keys;
  keys.reserve(expected->size());
  for (const Expected& one : *expected) keys.push_back(index.AddressKey(one.entry.stored.key));
  CO_ASSIGN_OR_RETURN(const txn::Values addresses,
                      co_await subject_.snapshot->Get(keys, RowLock::kPlain));
  for (size_t i = 0; i < keys.size(); ++i) {
    if (!addresses[i]) continue;
    const size_t leaf = VectorIndex::DecodeAddress(*addresses[i]).value_or(0);
    // No search finds a leaf that the directory lacks, so its entries count as missing.
    if (grown_->Find(leaf) == nullptr) continue;
    StoredRow& entry = (*expected)[i].entry.stored;
    entry.value = VectorIndex::AtHome(index.LeafOfKey(entry.key), entry.value).Moved();
    entry.key = index.KeyIn(leaf, entry.key);
    expected->push_back({(*expected)[i].row, {.stored = {keys[i], *addresses[i]}}});
  }
  co_return absl::OkStatus();
}

Task<absl::Status> IndexCheck::Compare(std::vector<Expected>* expected) {
  CO_RETURN_IF_ERROR(co_await FollowMoves(expected));
  std::vector<txn::Key> keys;
  keys.reserve(expected->size());
  for (const Expected& one : *expected) keys.push_back(one.entry.stored.key);
  CO_ASSIGN_OR_RETURN(const txn::Values values,
                      co_await subject_.snapshot->Get(std::move(keys), RowLock::kPlain));
  std::vector<Expected> asked = std::exchange(*expected, {});
  for (size_t i = 0; i < asked.size(); ++i) {
    Expected& one = asked[i];
    if (!values[i]) {
      if (std::exchange(last_missing_, one.row->key) != one.row->key)
        subject_.problems->Add(&table_, OfRow(*one.row, "an entry of a row is missing"));
      continue;
    }
    StoredRow stored{one.entry.stored.key, *values[i]};
    if (MeansTheSame(stored, one.entry.stored)) {
      one.entry.stored = std::move(stored);
      expected->push_back(std::move(one));
    } else {
      CO_RETURN_IF_ERROR(co_await ReportOtherValue(&one, std::move(stored)));
    }
  }
  CO_RETURN_IF_ERROR(co_await FindDuplicates(expected));
  CO_RETURN_IF_ERROR(co_await FindInPeers(expected));
  co_return co_await FindExclusions(expected);
}

// ALTER TYPE changes how a value is written, and leaves the stored ones as they are.
bool IndexCheck::MeansTheSame(const StoredRow& stored, const StoredRow& expected) const {
  if (stored.value == expected.value) return true;
  if (index_.inverted) return false;
  const std::optional<Row> values =
      codec_.Decode(stored.key, stored.value, all_columns_).value_or(std::nullopt);
  return values && Guarded([&]() -> absl::StatusOr<bool> {
                     return codec_.Encode(*values) == expected;
                   }).value_or(false);
}

// A unique index has room for only one of two rows with the same key.
Task<absl::Status> IndexCheck::ReportOtherValue(const Expected* expected, StoredRow stored) {
  const absl::StatusOr<txn::Key> other = RowKeyOf(stored.key, stored.value);
  if (index_.unique && other.ok() && *other != expected->row->key) {
    CO_ASSIGN_OR_RETURN(const txn::Values row,
                        co_await subject_.snapshot->Get({*other}, RowLock::kPlain));
    CO_ASSIGN_OR_RETURN(const std::optional<std::string> problem,
                        co_await Judge(&stored.key, *other, row.front()));
    if (!problem) {
      ReportConflict(*expected->row, stored.key, stored.value);
      co_return absl::OkStatus();
    }
  }
  subject_.problems->Add(&table_, OfRow(*expected->row, "the entry of a row has wrong values"));
  co_return absl::OkStatus();
}

// The index of a deferrable constraint has an entry for each row.
Task<absl::Status> IndexCheck::FindDuplicates(const std::vector<Expected>* present) {
  std::vector<const Expected*> asked;
  std::vector<txn::ScanQuery> queries;
  for (const Expected& one : *present) {
    const auto& [stored, unique_bytes] = one.entry;
    if (unique_bytes == 0 || unique_bytes == stored.key.size()) continue;
    asked.push_back(&one);
    queries.push_back(
        {.range = storage::PrefixRange(stored.key.substr(0, unique_bytes)), .rows_max = 1});
  }
  if (asked.empty()) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(
      const std::vector<txn::ScanPage> pages,
      co_await subject_.snapshot->ScanEach(std::move(queries), RowLock::kPlain, nullptr));
  for (size_t i = 0; i < asked.size(); ++i) {
    for (const txn::ScannedRow& first : pages[i].rows) {
      if (first.key != asked[i]->entry.stored.key)
        ReportConflict(*asked[i]->row, first.key, first.value);
    }
  }
  co_return absl::OkStatus();
}

// No other partition may have the entry of a key across partitions.
Task<absl::Status> IndexCheck::FindInPeers(const std::vector<Expected>* present) {
  const PeerIndexes others(subject_.catalog(), CurrentPeersOf(subject_.catalog(), table_, index_));
  if (others.peers().empty()) co_return absl::OkStatus();
  const std::vector<size_t> columns = KeyColumnsOf(index_);
  std::vector<const Expected*> asked;
  Batch keys;
  for (const Expected& one : *present) {
    if (one.entry.unique_bytes == 0) continue;
    CO_ASSIGN_OR_RETURN(std::optional<Row> key,
                        codec_.Decode(one.entry.stored.key, one.entry.stored.value, columns));
    if (!key) continue;
    asked.push_back(&one);
    keys.push_back(*std::move(key));
  }
  CO_ASSIGN_OR_RETURN(const std::vector<PeerIndexes::Match> matches,
                      co_await others.Find(subject_.snapshot, &keys, RowLock::kPlain));
  for (const PeerIndexes::Match& match : matches) {
    const Table& other = *others.peers()[match.peer].table;
    Problem problem = OfRow(*asked[match.key]->row, "two partitions have the same unique key");
    problem.detail = "The other one is " + QuoteQualified(other.schema, other.name) + ".";
    problem.remedy = "Update or delete one of the rows.";
    subject_.problems->Add(&table_, problem);
  }
  co_return absl::OkStatus();
}

Task<absl::Status> IndexCheck::FindExclusions(const std::vector<Expected>* present) {
  if (!index_.excludes()) co_return absl::OkStatus();
  Batch entries;
  for (const Expected& one : *present) entries.push_back(AsEntryRow(one.entry.stored));
  const CheckContext context{.rows = subject_.snapshot, .catalog = &subject_.catalog()};
  const absl::StatusOr<Batch> conflicts =
      co_await ExcludedEntries(context, &table_, &index_, std::move(entries));
  // FindRows() reports an entry that cannot be read.
  if (absl::IsDataLoss(conflicts.status())) co_return absl::OkStatus();
  CO_RETURN_IF_ERROR(conflicts.status());
  auto next = present->begin();
  for (const Row& conflict : *conflicts) {
    while (next->entry.stored.key != conflict[0].text()) ++next;
    ReportConflict(*next->row, conflict[2].text(), conflict[3].text());
  }
  co_return absl::OkStatus();
}

// --- From entries to rows ---

void IndexCheck::KeepEntries(std::vector<txn::ScannedRow>* page) const {
  if (!index_.of_vectors()) return;
  const VectorIndex index(table_, index_);
  std::erase_if(*page, [&](const txn::ScannedRow& one) { return index.DescribesLeaves(one.key); });
}

Task<absl::Status> IndexCheck::FindRows(const std::vector<txn::ScannedRow>* entries) {
  std::vector<const txn::ScannedRow*> asked;
  std::vector<txn::Key> keys;
  for (const txn::ScannedRow& entry : *entries) {
    if (absl::StatusOr<txn::Key> key = RowKeyOf(entry.key, entry.value); key.ok()) {
      asked.push_back(&entry);
      keys.push_back(*std::move(key));
    } else {
      subject_.problems->Add(
          &table_, OfIndex(table_, index_, DescribeBytes(entry.key), "an entry cannot be read"));
    }
  }
  if (asked.empty()) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(txn::Values rows, co_await subject_.snapshot->Get(keys, RowLock::kPlain));
  for (size_t i = 0; i < asked.size(); ++i) {
    CO_ASSIGN_OR_RETURN(const std::optional<std::string> problem,
                        co_await Judge(&asked[i]->key, keys[i], std::move(rows[i])));
    if (!problem) continue;
    subject_.problems->Add(
        &table_, OfIndex(table_, index_, DescribeEntry(asked[i]->key, asked[i]->value), *problem));
  }
  co_return absl::OkStatus();
}

Task<absl::StatusOr<std::optional<std::string>>> IndexCheck::Judge(const txn::Key* entry,
                                                                   txn::Key row_key,
                                                                   std::optional<std::string> row) {
  if (!row) co_return std::optional<std::string>("an entry has no row");
  std::vector<txn::ScannedRow> rows = {{std::move(row_key), *std::move(row)}};
  absl::StatusOr<RowJob::Entries> entries =
      co_await build_->Add(subject_.snapshot, std::move(rows));
  if (!entries.ok() && !IsCausedByData(entries.status())) co_return entries.status();
  // A row without computable entries is reported as such.
  if (!entries.ok()) co_return std::optional<std::string>();
  std::vector<Expected> expected;
  expected.reserve(entries->size());
  for (RowJob::Entry& one : *entries) expected.push_back({nullptr, std::move(one)});
  CO_RETURN_IF_ERROR(co_await FollowMoves(&expected));
  const auto is_it = [entry](const Expected& one) { return one.entry.stored.key == *entry; };
  if (std::ranges::any_of(expected, is_it)) co_return std::optional<std::string>();
  co_return std::optional<std::string>("an entry does not match its row");
}

absl::StatusOr<txn::Key> IndexCheck::RowKeyOf(const txn::Key& key, const std::string& value) const {
  if (index_.inverted) return InvertedIndex(table_, index_).codec().RowKeyOf(key);
  return Guarded([&] { return codec_.RowKey(key, value); });
}

// --- Texts ---

// It shows the entry's columns and then the primary key. An inverted index has only the latter.
std::string IndexCheck::DescribeEntry(const txn::Key& key, const std::string& value) const {
  if (index_.inverted)
    return DescribeKey(subject_.catalog(), table_, RowKeyOf(key, value).value_or(key));
  const std::optional<Row> row = codec_.Decode(key, value, all_columns_).value_or(std::nullopt);
  if (!row) return DescribeBytes(key);
  std::vector<size_t> columns;
  for (const Index* index : {&index_, &table_.primary()}) {
    for (const IndexColumn& one : index->columns) {
      if (std::ranges::count(columns, one.column) == 0) columns.push_back(one.column);
    }
  }
  return DescribeColumns(subject_.catalog(), table_, *row, columns);
}

Problem IndexCheck::OfRow(const txn::ScannedRow& row, std::string problem) const {
  const std::optional<Row> values = rows_.Decode(row).value_or(std::nullopt);
  return OfIndex(table_, index_,
                 values ? DescribeRow(subject_.catalog(), table_, *values) : DescribeBytes(row.key),
                 std::move(problem));
}

void IndexCheck::ReportConflict(const txn::ScannedRow& row, const txn::Key& key,
                                const std::string& value) {
  Problem problem = OfRow(row, index_.excludes() ? "two rows violate the exclusion constraint"
                                                 : "two rows have the same unique key");
  problem.detail = "The other row has " + DescribeEntry(key, value) + ".";
  problem.remedy = "Update or delete one of the rows, and then " + problem.remedy;
  subject_.problems->Add(&table_, problem);
}

}  // namespace sql::check

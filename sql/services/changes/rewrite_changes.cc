#include "sql/services/changes/rewrite_changes.h"

#include <optional>
#include <string>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace sql::changes {
namespace {

class RewriteComparison {
 public:
  RewriteComparison(TableRewrite rewrite, const MemoryLimits& limits, ChangeSorter* changes)
      : rewrite_(rewrite), table_(*rewrite.after), budget_(limits), changes_(*changes) {}

  bool lacks_identity() const { return lacks_identity_; }

  // Call it for the old rows first.
  runtime::Task<absl::Status> Read(txn::Gateway* gateway, bool old) {
    const PublishedTable* const table = old ? rewrite_.before : rewrite_.after;
    if (table == nullptr) co_return absl::OkStatus();
    const auto reads = gateway->BeginReadOnly(
        txn::ReadBound::At(rewrite_.committed - runtime::Duration(old ? 1 : 0)));
    txn::RangeReader reader(reads.get(), {.range = table->codec.All()});
    while (!reader.done()) {
      CO_ASSIGN_OR_RETURN(std::vector<txn::ScannedRow> page, co_await reader.Next());
      const runtime::SelfContained decoding;
      for (txn::ScannedRow& stored : page) {
        CO_ASSIGN_OR_RETURN(std::optional<Row> row, table->Decode(stored.key, stored.value));
        if (!row) continue;
        if (old) row = InNewColumns(*row);
        CO_RETURN_IF_ERROR(rows_.Add({Datum(table_.Fingerprint(*row, true)), Datum(old),
                                      Datum(std::move(stored.key)), Datum(Array{*row})}));
      }
    }
    co_return absl::OkStatus();
  }

  absl::Status Compare() {
    const runtime::SelfContained comparing;
    RETURN_IF_ERROR(rows_.Finish());
    std::string identity;
    while (rows_.remaining() > 0) {
      RETURN_IF_ERROR(runtime::CheckInterrupt());
      ASSIGN_OR_RETURN(Row row, rows_.Take());
      if (row[kIdentity].text() != identity) RETURN_IF_ERROR(DeleteUnmatched());
      identity = row[kIdentity].text();
      if (!row[kIsOld].boolean()) {
        RETURN_IF_ERROR(Match(row));
      } else if (!lacks_identity_) {
        RETURN_IF_ERROR(old_.Add(std::move(row)));
      }
    }
    return DeleteUnmatched();
  }

 private:
  enum : size_t { kIdentity, kIsOld, kStoredKey, kValues };

  // Returns an old row as a subscriber has it after the same change of its columns.
  Row InNewColumns(const Row& old) {
    const Table& before = *rewrite_.before->stored;
    Row row;
    for (const Column& column : table_.stored->columns) {
      absl::StatusOr<Datum> value = absl::NotFoundError("the column is new");
      if (const std::optional<size_t> i = before.FindColumn(column.id)) {
        const Type& type = before.columns[*i].type;
        value = old[*i].is_null() || type == column.type
                    ? old[*i]
                    : FromText(column.type, ToText(type, old[*i], {}), {});
      }
      for (const PublishedTable::Field& field : table_.fields) {
        lacks_identity_ |= !value.ok() && field.is_key && field.position == row.size();
      }
      row.push_back(value.value_or(column.missing));
    }
    return row;
  }

  absl::Status Match(const Row& row) {
    RowChange change{.table = &table_, .after = row[kValues].array().elements};
    if (matched_ < old_.size()) {
      ASSIGN_OR_RETURN(const Row old, old_.Take(matched_++));
      change.before = old[kValues].array().elements;
      // The subscriber may keep any of several old rows with one key.
      const bool ambiguous = old_.size() > 1 && !table_.full_identity;
      if (!ambiguous &&
          table_.Fingerprint(*change.before, false) == table_.Fingerprint(*change.after, false)) {
        return absl::OkStatus();
      }
    }
    return changes_.Add(rewrite_.committed, row[kStoredKey].text(), std::move(change));
  }

  absl::Status DeleteUnmatched() {
    while (matched_ < old_.size()) {
      ASSIGN_OR_RETURN(const Row old, old_.Take(matched_++));
      RETURN_IF_ERROR(changes_.Add(rewrite_.committed, old[kStoredKey].text(),
                                   {.table = &table_, .before = old[kValues].array().elements}));
    }
    old_.Clear();
    matched_ = 0;
    return absl::OkStatus();
  }

  const TableRewrite rewrite_;
  const PublishedTable& table_;
  MemoryBudget budget_;
  ChangeSorter& changes_;
  RowSorter rows_{{{kIdentity, {TypeId::kBytea}}}, &budget_};
  RowStore old_{&budget_};  // The old rows with the current identity.
  size_t matched_ = 0;
  bool lacks_identity_ = false;
};

}  // namespace

runtime::Task<absl::StatusOr<bool>> AddChangesOfRewrite(txn::Gateway* gateway, TableRewrite rewrite,
                                                        MemoryLimits limits,
                                                        ChangeSorter* changes) {
  RewriteComparison comparison(rewrite, limits, changes);
  CO_RETURN_IF_ERROR(co_await comparison.Read(gateway, /*old=*/true));
  CO_RETURN_IF_ERROR(co_await comparison.Read(gateway, /*old=*/false));
  CO_RETURN_IF_ERROR(comparison.Compare());
  co_return comparison.lacks_identity();
}

}  // namespace sql::changes

#include "sql/services/changes/rival_updates.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/exec/write/constraints.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/types/format.h"

namespace sql::changes {
namespace {

// The columns of a claim. Only claims of one group can conflict.
enum ClaimColumn : size_t {
  kClaimTime,
  kClaimGroup,
  kClaimOrder,
  kClaimStays,
  kClaimTable,
  kClaimIndex,
  kClaimValues,
  kClaimEntry
};

constexpr size_t kTestedRivalsMax = 1024;

bool ChangesInputsOf(const PublishedTable::UniqueIndex& index, const RowChange& update) {
  const std::vector<Column>& columns = update.table->stored->columns;
  const auto text = [&columns](const Row& row, size_t i) {
    return row[i].is_null() ? "" : "=" + ToText(columns[i].type, row[i], {});
  };
  for (size_t i = 0; i < columns.size(); ++i) {
    const bool is_input = index.rows.Reads(i) || std::ranges::count(index.definition->columns, i,
                                                                    &IndexColumn::column) > 0;
    if (is_input && text(*update.before, i) != text(*update.after, i)) return true;
  }
  return false;
}

struct Claim {
  storage::Key group;
  Datum values;  // They are null if only a routine could compute them.
};

// Returns nullopt for a row that conflicts with none.
absl::StatusOr<std::optional<Claim>> ClaimOf(const PublishedTable::UniqueIndex& index, Row row) {
  if (index.rows.waits()) return Claim{index.codec.All().start, Datum()};
  ASSIGN_OR_RETURN(const bool included, index.rows.Complete(&row));
  Row values = ValuesAt(row, KeyColumnsOf(*index.definition));
  if (!included || std::ranges::any_of(values, &Datum::is_null)) return std::nullopt;
  Row equal;
  for (const IndexColumn& key : index.definition->columns) {
    if (key.by_extent || key.exclusion_operator != "=") break;
    equal.push_back(values[equal.size()]);
  }
  return Claim{index.codec.WithPrefix(equal).start, Datum(Array{std::move(values)})};
}

absl::StatusOr<bool> MayConflict(const PublishedTable::UniqueIndex& index, const Datum& values,
                                 const Row& rivals) {
  if (values.is_null() || rivals.size() > kTestedRivalsMax) return !rivals.empty();
  for (const Datum& rival : rivals) {
    Row both = rival.array().elements;
    both.insert(both.end(), values.array().elements.begin(), values.array().elements.end());
    ASSIGN_OR_RETURN(const bool conflicts, Holds(*index.rows.rules().conflict, {.row = &both}));
    if (conflicts) return true;
  }
  return false;
}

}  // namespace

RivalUpdates::RivalUpdates(MemoryBudget* budget)
    : claims_({{kClaimTime, kBigintType},
               {kClaimGroup, {TypeId::kBytea}},
               {kClaimOrder, {TypeId::kBytea}},
               {kClaimStays, kBooleanType}},
              budget) {}

absl::Status RivalUpdates::AddClaim(runtime::Timestamp committed, const std::string& order,
                                    const PublishedTable& table, size_t index, const Row& row,
                                    const Row* entry) {
  ASSIGN_OR_RETURN(std::optional<Claim> claim, ClaimOf(table.exclusive[index], row));
  if (!claim) return absl::OkStatus();
  return claims_.Add({Datum(committed.nanoseconds()), Datum(std::move(claim->group)), Datum(order),
                      Datum(entry == nullptr),
                      Datum(static_cast<int64_t>(table.stored->id.value())),
                      Datum(static_cast<int64_t>(index)), std::move(claim->values),
                      entry == nullptr ? Datum() : Datum(Array{*entry})});
}

absl::StatusOr<bool> RivalUpdates::Add(runtime::Timestamp committed, const std::string& key,
                                       const RowChange& update, const Row& entry) {
  bool changes = false;
  for (size_t i = 0; i < update.table->exclusive.size(); ++i) {
    if (!ChangesInputsOf(update.table->exclusive[i], update)) continue;
    changes = true;
    RETURN_IF_ERROR(AddClaim(committed, key, *update.table, i, *update.before, &entry));
    RETURN_IF_ERROR(AddClaim(committed, key, *update.table, i, *update.after, nullptr));
  }
  return changes;
}

absl::Status RivalUpdates::AddPassingRow(runtime::Timestamp committed, const PublishedTable& table,
                                         const Row& row) {
  // A row may have passed before a constraint was created, which then cannot take it.
  for (size_t i = 0; i < table.exclusive.size(); ++i) {
    if (ClaimOf(table.exclusive[i], row).ok())
      RETURN_IF_ERROR(AddClaim(committed, "1", table, i, row, nullptr));
  }
  return absl::OkStatus();
}

absl::Status RivalUpdates::AddBesidePassingRows(runtime::Timestamp committed,
                                                const PublishedTable& table, const Row& row,
                                                const Row& entry) {
  for (size_t i = 0; i < table.exclusive.size(); ++i)
    RETURN_IF_ERROR(AddClaim(committed, "2", table, i, row, &entry));
  return absl::OkStatus();
}

absl::Status RivalUpdates::Finish(TablesAtTime tables_at,
                                  absl::FunctionRef<absl::Status(Row)> give_way) {
  RETURN_IF_ERROR(claims_.Finish());
  std::pair<int64_t, std::string> group;
  Row rivals;  // The values of the group's earlier claims that stay.
  while (claims_.remaining() > 0) {
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    ASSIGN_OR_RETURN(Row claim, claims_.Take());
    const std::pair own(claim[kClaimTime].integer(), claim[kClaimGroup].text());
    if (std::exchange(group, own) != own) rivals.clear();
    if (claim[kClaimEntry].is_null()) {
      if (rivals.size() <= kTestedRivalsMax) rivals.push_back(std::move(claim[kClaimValues]));
      continue;
    }
    const PublishedTable& table =
        tables_at(runtime::Timestamp(own.first))
            .all()
            .at(TableId(static_cast<uint64_t>(claim[kClaimTable].integer())));
    const auto& index = table.exclusive[static_cast<size_t>(claim[kClaimIndex].integer())];
    ASSIGN_OR_RETURN(const bool conflicts, MayConflict(index, claim[kClaimValues], rivals));
    if (conflicts) RETURN_IF_ERROR(give_way(claim[kClaimEntry].array().elements));
  }
  return absl::OkStatus();
}

}  // namespace sql::changes

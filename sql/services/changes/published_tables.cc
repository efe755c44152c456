#include "sql/services/changes/published_tables.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/layout/across_partitions.h"
#include "sql/engine/plan/definitions/definition_binder.h"
#include "sql/engine/types/error.h"
#include "storage/coding.h"

namespace sql::changes {
namespace {

// The store has each old row, so all columns can stand in for a key that is missing or unpublished.
void ChooseFields(const PublishedAs& as, PublishedTable* table) {
  const Index* const key = ReplicaIdentityIndex(*table->shown);
  table->full_identity = NeedsFullIdentity(as);
  for (const size_t i : as.columns) {
    const Column& column = table->shown->columns[i];
    table->fields.push_back({&column, *table->stored->FindColumn(column.name),
                             key == nullptr || table->full_identity ||
                                 std::ranges::count(key->columns, i, &IndexColumn::column) > 0});
  }
}

}  // namespace

absl::StatusOr<std::optional<Row>> PublishedTable::Decode(
    const storage::Key& key, const std::optional<std::string>& value) const {
  if (!value) return std::nullopt;
  std::vector<size_t> all(stored->columns.size());
  std::iota(all.begin(), all.end(), 0);
  return codec.Decode(key, *value, all);
}

bool PublishedTable::Publishes(Publication::Action action) const {
  return std::ranges::any_of(rules, [&](const Rule& rule) { return (rule.actions & action) != 0; });
}

absl::StatusOr<bool> PublishedTable::Passes(Publication::Action action, const Row& row,
                                            const SessionFacts* session) const {
  for (const Rule& rule : rules) {
    if ((rule.actions & action) == 0) continue;
    if (rule.filter == nullptr) return true;
    Row as_shown;
    for (const Column& column : shown->columns) {
      as_shown.push_back(column.hidden ? Datum() : row[*stored->FindColumn(column.name)]);
    }
    ASSIGN_OR_RETURN(const bool holds, Holds(*rule.filter, {.row = &as_shown, .session = session}));
    if (holds) return true;
  }
  return false;
}

std::string PublishedTable::Fingerprint(const Row& row, bool only_key) const {
  std::string text;
  for (const Field& field : fields) {
    if (only_key && !field.is_key) continue;
    const Datum& value = row[field.position];
    storage::AppendBytes(value.is_null() ? "" : "=" + ToText(field.column->type, value, {}), &text);
  }
  return text;
}

absl::StatusOr<std::shared_ptr<const PublishedTables>> PublishedTables::Make(
    const Catalog& catalog, ObjectId database, const std::vector<std::string>& publications,
    const SessionFacts* session) {
  auto tables = std::make_shared<PublishedTables>(catalog, database);
  Publication everything;
  everything.all_tables = true;
  std::vector<const Publication*> found;
  if (publications.empty()) found.push_back(&everything);
  for (const std::string& name : publications) {
    if (const Publication* const one = FindPublication(tables->catalog_, name))
      found.push_back(one);
  }
  for (const Table* table : tables->catalog_.database_objects()) {
    RETURN_IF_ERROR(tables->Add(*table, found, session));
  }
  return tables;
}

absl::Status PublishedTables::Add(const Table& table,
                                  const std::vector<const Publication*>& publications,
                                  const SessionFacts* session) {
  // Only the publications that show the rows under the highest ancestor apply.
  std::vector<std::pair<uint32_t, PublishedAs>> ways;
  for (const Table* shown = &table; shown != nullptr; shown = catalog_.ParentOf(*shown)) {
    for (const Publication* publication : publications) {
      PublishedAs as = HowPublished(catalog_, *publication, table);
      if (as.table != shown) continue;
      if (!ways.empty() && ways.front().second.table != shown) ways.clear();
      ways.emplace_back(publication->actions, std::move(as));
    }
  }
  if (ways.empty()) return absl::OkStatus();
  const PublishedAs& first = ways.front().second;
  PublishedTable published{&table, first.table, IndexCodec(catalog_, table, table.primary())};
  ChooseFields(first, &published);
  for (const auto& [actions, as] : ways) {
    if (as.columns != first.columns) {
      return SqlError(sqlstate::kFeatureNotSupported,
                      absl::StrCat("cannot use different column lists for table \"", table.schema,
                                   ".", table.name, "\" in different publications"));
    }
    published.rules.push_back({actions, nullptr});
    if (as.filter == nullptr) continue;
    ASSIGN_OR_RETURN(published.rules.back().filter,
                     BindTableExpression(catalog_, *as.filter, as.table, kBooleanType));
  }
  for (const Index& index : table.indexes) {
    // A subscriber does not check another deferrable key, and a split would clear its own columns.
    const bool is_checked = index.unique || index.excludes() || index.deferrable_primary_key;
    if (!is_checked || &index == &table.primary()) continue;
    ASSIGN_OR_RETURN(IndexRows rows, IndexRows::Make(catalog_, table, index, session));
    if (rows.waits() || index.excludes()) {
      published.exclusive.push_back({{catalog_, table, index}, std::move(rows), &index});
      continue;
    }
    published.unique.push_back({{catalog_, table, index}, std::move(rows), &index});
    const std::vector<TableIndex> above = KeysAbove(catalog_, table, index);
    if (above.empty()) continue;
    published.unique.back().shared.emplace(catalog_, *above.back().table, *above.back().index);
    published.shares_keys = true;
  }
  const PublishedTable& added = tables_.emplace(table.id, std::move(published)).first->second;
  by_prefix_[added.codec.All().start].push_back(&added);
  return absl::OkStatus();
}

std::vector<storage::KeyRange> PublishedTables::Ranges() const {
  std::vector<storage::KeyRange> ranges;
  for (const auto& [prefix, tables] : by_prefix_) {
    ranges.push_back(EventsOf(TableOfKey(prefix)));
    ranges.push_back(tables.front()->codec.All());
  }
  return ranges;
}

std::vector<const PublishedTable*> PublishedTables::Holding(const storage::Key& key) const {
  auto found = by_prefix_.upper_bound(key);
  if (found == by_prefix_.begin()) return {};
  --found;
  if (!key.starts_with(found->first)) return {};
  return found->second;
}

}  // namespace sql::changes

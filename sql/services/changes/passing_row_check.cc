#include "sql/services/changes/passing_row_check.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/layout/across_partitions.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/plan/binding.h"
#include "sql/engine/plan/definitions/definition_binder.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/json/json_text.h"

namespace sql::changes {
namespace {

constexpr char kPrefixOfPassingRows[] = "isochron.passing_row";

enum UndecidedColumn : size_t {
  kUndecidedTime,
  kUndecidedName,
  kUndecidedTable,
  kUndecidedValues,
  kUndecidedKeys
};

// A stream runs no routine, and must get the same result each time that it sends a transaction.
bool IsTestable(const ExpressionPtr& expression) {
  return !Waits(*expression) && VolatilityOf(*expression) == Volatility::kImmutable;
}

// Whether the error comes from a row's values. A cancellation, for example, does not.
bool IsFaultOfRow(const absl::Status& status) {
  if (status.ok()) return false;
  const std::string state(ReportOf(status).sqlstate);
  return state.starts_with("22") || state.starts_with("23");
}

// Whether the types of the published columns have taken all values.
bool HasAllValues(const PublishedTable& table, const Row& row, const PassingTexts& texts) {
  return std::ranges::none_of(table.fields, [&](const PublishedTable::Field& field) {
    const auto text = texts.find(table.stored->columns[field.position].id);
    return text != texts.end() && text->second && row[field.position].is_null();
  });
}

// Whether the row's publication has shown each column that `table` sends.
bool ShowsAllFields(const DescribedRow& row, const PublishedTable& table) {
  return std::ranges::all_of(table.fields, [&](const PublishedTable::Field& field) {
    const ColumnId id = table.stored->columns[field.position].id;
    return std::ranges::any_of(row.columns, [id](const auto& one) { return one.first == id; });
  });
}

absl::StatusOr<LogicalMessage> MessageOfPassingRow(runtime::Timestamp committed,
                                                   const DescribedRow& row) {
  ASSIGN_OR_RETURN(const PassingTexts texts, DecodePassingTexts(row.values, committed));
  std::string json = R"({"schema":)";
  AppendJsonString(row.schema, &json);
  json += R"(,"table":)";
  AppendJsonString(row.name, &json);
  json += R"(,"new":{)";
  for (const auto& [id, name] : row.columns) {
    const auto text = texts.find(id);
    if (text == texts.end()) continue;
    if (json.back() != '{') json += ',';
    AppendJsonString(name, &json);
    json += ':';
    if (text->second) {
      AppendJsonString(*text->second, &json);
    } else {
      json += "null";
    }
  }
  return LogicalMessage{.prefix = kPrefixOfPassingRows, .content = json + "}}"};
}

}  // namespace

std::optional<runtime::Timestamp> PassingRowCheck::TimeOfDefinition(runtime::Timestamp committed,
                                                                    TableId id) const {
  for (const runtime::Timestamp at : {committed, committed - runtime::Duration(1)}) {
    if (tables_at_(at).all().contains(id)) return at;
  }
  return std::nullopt;
}

absl::Status PassingRowCheck::AddDescribed(runtime::Timestamp committed, const DescribedRow& row) {
  const bool follows =
      publications_.empty() || std::ranges::count(publications_, row.publication) > 0;
  if (!follows) return absl::OkStatus();
  if (const std::optional<runtime::Timestamp> defined = TimeOfDefinition(committed, row.table)) {
    // The row comes in the usual way to a stream of all tables, and to one that still covers it.
    if (publications_.empty()) return absl::OkStatus();
    const PublishedTable& table = tables_at_(*defined).all().at(row.table);
    ASSIGN_OR_RETURN(const Row values, DecodePassingValues(*table.stored, row.values, committed));
    absl::StatusOr<bool> passes = table.Passes(Publication::kInsert, values, session_);
    if (IsFaultOfRow(passes.status())) passes = false;
    RETURN_IF_ERROR(passes.status());
    if (*passes && *defined == committed) return absl::OkStatus();
    if (*passes && ShowsAllFields(row, table))
      return AddDefined(committed, row.event, table, row.values);
  }
  if (!sends_messages_) return absl::OkStatus();
  ASSIGN_OR_RETURN(LogicalMessage message, MessageOfPassingRow(committed, row));
  return changes_.AddMessage(committed, row.event, std::move(message));
}

absl::Status PassingRowCheck::Add(runtime::Timestamp committed, const std::string& name,
                                  const PassingRow& row) {
  const std::optional<runtime::Timestamp> defined = TimeOfDefinition(committed, row.table);
  // A publication that the table has left sends only the rows that are described for it.
  if (!defined || (*defined != committed && !publications_.empty())) return absl::OkStatus();
  const PublishedTable& table = tables_at_(*defined).all().at(row.table);
  return AddDefined(committed, name, table, row.values);
}

absl::Status PassingRowCheck::AddDefined(runtime::Timestamp committed, const std::string& name,
                                         const PublishedTable& table, const std::string& values) {
  if (&tables_at_(committed) == &tables_at_(committed - runtime::Duration(1)))
    return AddAsRow(committed, name, table, values);

  ASSIGN_OR_RETURN(const PassingTexts texts, DecodePassingTexts(values, committed));
  ASSIGN_OR_RETURN(Row row, DecodePassingValues(*table.stored, values, committed));
  if (!HasAllValues(table, row, texts)) return AddAsMessage(committed, name, table, values);
  ASSIGN_OR_RETURN(const Demands* const demands, DemandsOf(committed, table));
  absl::StatusOr<std::optional<Row>> tested = KeysToLookUp(*demands, table, std::move(row));
  if (IsFaultOfRow(tested.status())) tested = std::optional<Row>();
  ASSIGN_OR_RETURN(std::optional<Row> keys, std::move(tested));
  if (!keys) return AddAsMessage(committed, name, table, values);
  if (keys->empty()) return AddAsRow(committed, name, table, values);
  return undecided_.Add({Datum(committed.nanoseconds()), Datum(name),
                         Datum(static_cast<int64_t>(table.stored->id.value())), Datum(values),
                         Datum(Array{*std::move(keys)})});
}

absl::StatusOr<const PassingRowCheck::Demands*> PassingRowCheck::DemandsOf(
    runtime::Timestamp committed, const PublishedTable& table) {
  const Table& stored = *table.stored;
  if (const auto known = demands_.find({committed, stored.id}); known != demands_.end())
    return &known->second;
  const bool has_left = !tables_at_(committed).all().contains(stored.id);
  const Catalog& earlier = tables_at_(committed - runtime::Duration(1)).catalog();
  const Catalog& catalog = has_left ? earlier : tables_at_(committed).catalog();
  const Table* const old = earlier.FindTable(stored.id);
  Demands demands;
  Binding binding(catalog, {});
  for (size_t i = 0; i < stored.columns.size(); ++i) {
    const Column& column = stored.columns[i];
    if (column.hidden) continue;
    if (column.generated()) {
      ASSIGN_OR_RETURN(ExpressionPtr value,
                       BindTableExpression(catalog, column.generation, &stored, column.type));
      if (IsTestable(value)) demands.generated.push_back({i, std::move(value)});
    } else if (column.type.definition) {
      ASSIGN_OR_RETURN(ExpressionPtr value,
                       binding.resolver().WithDomainChecks(MakeColumnRef(column.type, i, {})));
      if (IsTestable(value)) demands.domains.push_back(std::move(value));
    }
  }
  for (const Check& check : stored.checks) {
    ASSIGN_OR_RETURN(ExpressionPtr condition,
                     BindTableExpression(catalog, check.condition, &stored, kBooleanType));
    if (IsTestable(condition)) {
      demands.checks.push_back(std::move(condition));
    } else if (old != nullptr) {
      demands.untestable |=
          has_left || std::ranges::count(old->checks, check.name, &Check::name) == 0;
    }
  }
  if (stored.partition) {
    ASSIGN_OR_RETURN(demands.bound, PartitionConstraint::Make(catalog, stored));
    if (demands.bound->KeysWait()) {
      demands.bound.reset();
      demands.untestable |= has_left || (old != nullptr && !old->partition);
    }
  }
  // A subscriber keeps no row of a table that is new or truncated.
  const bool keeps_rows =
      old != nullptr && old->replication.truncations == stored.replication.truncations;
  demands.rebuilt_primary = has_left || (keeps_rows && old->primary().id != stored.primary().id);
  for (const PublishedTable::UniqueIndex& index : table.unique) {
    if (!keeps_rows) break;
    const Index* const before = has_left ? nullptr : old->FindIndex(index.definition->id);
    // The rows of the other partitions are not looked up.
    demands.untestable |=
        index.shared && (before == nullptr || KeysAbove(earlier, *old, *before).empty());
    // A subscriber does not check a deferrable key.
    if (before == nullptr && index.definition->unique) demands.rebuilt.push_back(&index);
  }
  return &(demands_[{committed, stored.id}] = std::move(demands));
}

absl::StatusOr<std::optional<Row>> PassingRowCheck::KeysToLookUp(const Demands& demands,
                                                                 const PublishedTable& table,
                                                                 Row row) const {
  if (demands.untestable) return std::nullopt;
  const Evaluation in{.row = &row, .session = session_};
  for (const ComputedColumn& generated : demands.generated) {
    ASSIGN_OR_RETURN(row[generated.column], Evaluate(*generated.value, in));
  }
  for (size_t i = 0; i < row.size(); ++i) {
    const Column& column = table.stored->columns[i];
    if (column.not_null && !column.hidden && row[i].is_null()) return std::nullopt;
  }
  for (const ExpressionPtr& domain : demands.domains)
    RETURN_IF_ERROR(Evaluate(*domain, in).status());
  for (const ExpressionPtr& check : demands.checks) {
    ASSIGN_OR_RETURN(const Datum holds, Evaluate(*check, in));
    if (!holds.is_null() && !holds.boolean()) return std::nullopt;
  }
  if (demands.bound) {
    ASSIGN_OR_RETURN(const bool is_within, demands.bound->Holds(row));
    if (!is_within) return std::nullopt;
  }
  Row keys;
  if (demands.rebuilt_primary) keys.emplace_back(table.codec.KeyOf(row));
  for (const PublishedTable::UniqueIndex* index : demands.rebuilt) {
    ASSIGN_OR_RETURN(const bool has_entry, index->rows.Complete(&row));
    if (has_entry) keys.emplace_back(index->codec.KeyOf(row));
  }
  return keys;
}

runtime::Task<absl::Status> PassingRowCheck::Finish(txn::Gateway* gateway) {
  for (size_t i = 0; i < undecided_.size(); ++i) {
    CO_ASSIGN_OR_RETURN(const Row row, undecided_.Take(i));
    const runtime::Timestamp committed(row[kUndecidedTime].integer());
    std::vector<txn::Key> keys;
    for (const Datum& key : row[kUndecidedKeys].array().elements) keys.push_back(key.text());
    const TableId id(static_cast<uint64_t>(row[kUndecidedTable].integer()));
    const runtime::Timestamp defined = TimeOfDefinition(committed, id).value_or(committed);
    const auto reads = gateway->BeginReadOnly(txn::ReadBound::At(defined));
    CO_ASSIGN_OR_RETURN(const txn::Values found, co_await reads->Get(std::move(keys)));
    const bool is_taken =
        std::ranges::any_of(found, [](const auto& value) { return value.has_value(); });
    const PublishedTable& table = tables_at_(defined).all().at(id);
    const std::string& name = row[kUndecidedName].text();
    const std::string& values = row[kUndecidedValues].text();
    CO_RETURN_IF_ERROR(is_taken ? AddAsMessage(committed, name, table, values)
                                : AddAsRow(committed, name, table, values));
  }
  co_return absl::OkStatus();
}

absl::Status PassingRowCheck::AddAsRow(runtime::Timestamp committed, const std::string& name,
                                       const PublishedTable& table, const std::string& values) {
  ASSIGN_OR_RETURN(const Row row, DecodePassingValues(*table.stored, values, committed));
  if (name.starts_with(kNameOfPresentRows))
    return changes_.Add(committed, name, {.table = &table, .after = row});
  return changes_.AddPassingRow(committed, name, table, row);
}

absl::Status PassingRowCheck::AddAsMessage(runtime::Timestamp committed, const std::string& name,
                                           const PublishedTable& table, const std::string& values) {
  if (!sends_messages_ || !table.Publishes(Publication::kInsert)) return absl::OkStatus();
  ASSIGN_OR_RETURN(const PassingTexts texts, DecodePassingTexts(values, committed));
  ASSIGN_OR_RETURN(const Row row, DecodePassingValues(*table.stored, values, committed));
  // A row filter holds a row back only if it can judge that row.
  absl::StatusOr<bool> passes = table.Passes(Publication::kInsert, row, session_);
  if (IsFaultOfRow(passes.status()) || !HasAllValues(table, row, texts)) passes = true;
  if (!passes.value_or(false)) return passes.status();
  DescribedRow described{
      .schema = table.shown->schema, .name = table.shown->name, .values = values};
  for (const PublishedTable::Field& field : table.fields)
    described.columns.emplace_back(table.stored->columns[field.position].id, field.column->name);
  ASSIGN_OR_RETURN(LogicalMessage message, MessageOfPassingRow(committed, described));
  return changes_.AddMessage(committed, name, std::move(message));
}

}  // namespace sql::changes

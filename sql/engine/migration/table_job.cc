// The RowJob that needs only one row at a time: rewrites, NOT NULL, CHECK and new indexes.
#include <algorithm>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/exec/scan/program_coding.h"
#include "sql/engine/exec/write/exclusion_check.h"
#include "sql/engine/exec/write/index_rows.h"
#include "sql/engine/expression/batches/column_batch.h"
#include "sql/engine/expression/evaluator.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/expression/functions/objects/object_text.h"
#include "sql/engine/expression/terms/inverted_index.h"
#include "sql/engine/migration/build_keys.h"
#include "sql/engine/migration/entry_list.h"
#include "sql/engine/migration/row_job.h"
#include "sql/engine/plan/bind/table_expression.h"
#include "sql/engine/plan/conditions/partition_tree.h"
#include "sql/engine/plan/definitions/definition_binder.h"
#include "sql/engine/plan/definitions/key_libraries.h"
#include "sql/engine/types/internal_error.h"
#include "sql/engine/types/type_definition.h"
#include "storage/coding.h"
#include "storage/key_encoding.h"

namespace sql {

using runtime::Task;

namespace {

class TableJob final : public RowJob {
 public:
  TableJob(const RowWork& work, const RowJobContext& context)
      : context_(context),
        rewrite_(work.rewrite),
        table_(*context.after->FindTable(work.table)),
        source_catalog_(rewrite_ ? *context.before : *context.after),
        source_(*source_catalog_.FindTable(context.source.value_or(work.table))),
        rows_(source_catalog_, source_) {}

  absl::Status BindRewrite(const RowWork& work);
  absl::Status BindConstraints(const RowWork& work);
  absl::Status BindDomains();
  absl::Status BindIndexes(const RowWork& work);
  // Call this after the others.
  void FinishBinding();

  const RowJobContext& context() const override { return context_; }
  std::vector<const Table*> inputs() const override { return {&table_}; }
  txn::KeyRange range() const override { return rows_.range(); }
  std::vector<IndexId> outputs() const override;
  bool is_self_contained() const override { return self_contained_; }
  // A rewrite may call volatile functions, so its entries cannot be derived a second time.
  void RunOnline(uint64_t claim) override {
    if (!new_values_.empty()) ledger_ = LedgerPrefix(table_.id, claim, table_.primary().id);
  }

  Task<absl::StatusOr<Entries>> Add(RowAccess* source, std::vector<txn::ScannedRow> rows) override;
  Task<absl::Status> Store(RowAccess* target, const Entries* entries) const override;
  absl::Status Duplicate(const Entry& entry) const override;
  Task<absl::StatusOr<std::vector<txn::Key>>> Retract(RowAccess* source,
                                                      std::vector<txn::ScannedRow> rows) override;
  std::optional<Columns> columns() const override;
  Task<absl::Status> AddColumns(ColumnBatch* rows, EntryList* entries) override;

 private:
  struct SourceRow {
    Row values;
    txn::Key key;  // It is empty if the row comes by column.
  };
  // Overwrites the previous row with the next one, or returns false.
  using NextRow = std::function<absl::StatusOr<bool>(SourceRow*)>;
  using EntrySink = std::function<void(Entry&&)>;

  struct Computed {
    size_t column;
    ExpressionPtr value;
  };
  struct Condition {
    ExpressionPtr expression;
    ErrorReport violation;
  };
  struct Output {
    const Index* index;
    std::shared_ptr<const SessionFacts> session;  // It runs the functions of `rows`.
    IndexRows rows;
    IndexCodec codec;
  };

  Task<absl::Status> Derive(NextRow next, EntrySink sink);
  // These two make the row of a rewrite. The first moves from `old` if the second will not read it.
  void KeepValues(Row* old, Row* row) const;
  Task<absl::Status> ComputeValues(const Row* old, Row* row) const;
  bool DependsOnlyOnRows() const;
  bool NeedsColumn(size_t column) const;
  Evaluation On(const Row* row) const {
    return {.row = row, .session = self_contained_ ? nullptr : context_.session.get()};
  }
  absl::Status CheckNotNull(const Row& row) const;
  Task<absl::Status> CheckBound(const Row* row) const;
  // `entry` keeps its buffers for the next row, unless the sink takes them.
  absl::Status AddEntries(const txn::Key& source, Row* row, Entry* entry,
                          const EntrySink& sink) const;
  Task<absl::Status> CheckExclusions(RowAccess* target, const Entries* entries) const;
  Task<absl::StatusOr<std::vector<txn::Key>>> ReadLedger(RowAccess* source,
                                                         std::vector<txn::ScannedRow> rows) const;
  ErrorReport Violation(const char* sqlstate, std::string message) const;

  const RowJobContext context_;
  const bool rewrite_;
  const Table& table_;
  // The definition with which the existing rows are read.
  const Catalog& source_catalog_;
  const Table& source_;
  TableRows rows_;
  std::vector<size_t> read_;  // The stored columns of `source_` that the job uses.

  std::vector<std::optional<size_t>> old_positions_;  // For each new column.
  std::vector<Computed> new_values_;                  // On the old row.
  std::vector<Computed> generated_;                   // On the new row.
  std::vector<size_t> not_null_;
  std::vector<Condition> conditions_;
  std::vector<ExpressionPtr> domain_checks_;  // Each fails if its column violates a domain.
  std::optional<PartitionConstraint> bound_;
  bool is_narrowed_default_ = false;
  std::vector<Output> outputs_;
  txn::Key ledger_;  // The ledger's prefix, or empty if there is no ledger.
  bool self_contained_ = false;
};

// --- Binding ---

absl::Status TableJob::BindRewrite(const RowWork& work) {
  const Catalog& catalog = *context_.after;
  for (size_t i = 0; i < table_.columns.size(); ++i) {
    const Column& column = table_.columns[i];
    old_positions_.push_back(source_.FindColumn(column.id));
    if (const auto given = work.new_values.find(column.id); given != work.new_values.end()) {
      ASSIGN_OR_RETURN(ExpressionPtr value,
                       BindTableExpression(catalog, given->second, &source_, column.type));
      // Updates and isochron.check() rely on a column being equal to its immutable expression.
      if (column.generated() && old_positions_[i]) {
        ASSIGN_OR_RETURN(ExpressionPtr anew,
                         BindTableExpression(catalog, column.generation, &source_, column.type));
        if (VolatilityOf(*anew) == Volatility::kImmutable) value = std::move(anew);
      }
      new_values_.push_back({i, std::move(value)});
    } else if (column.generated() && !column.is_index_expression() && !work.keeps_values) {
      ASSIGN_OR_RETURN(ExpressionPtr value,
                       BindTableExpression(catalog, column.generation, &table_, column.type));
      // The cast to the column's type may have depended on the session that wrote the row.
      const bool stays = old_positions_[i] && VolatilityOf(*value) != Volatility::kImmutable;
      if (!stays) generated_.push_back({i, std::move(value)});
    }
  }
  return absl::OkStatus();
}

absl::Status TableJob::BindConstraints(const RowWork& work) {
  if (work.bound != RowWork::Bound::kValid) {
    ASSIGN_OR_RETURN(bound_, PartitionConstraint::Make(*context_.after, table_));
    is_narrowed_default_ = work.bound == RowWork::Bound::kNarrowed;
  }
  for (size_t i = 0; i < table_.columns.size(); ++i) {
    if (std::ranges::count(work.not_null, table_.columns[i].id) > 0) not_null_.push_back(i);
  }
  for (const auto& [id, condition, violation] : work.conditions) {
    const size_t position = *table_.FindColumn(id);
    const Column& column = table_.columns[position];
    ASSIGN_OR_RETURN(
        ExpressionPtr bound,
        BindDomainCondition(*context_.after, condition,
                            MakeColumnRef(BaseTypeOf(column.type), position, column.name)));
    conditions_.push_back({std::move(bound), violation});
  }
  for (const Check& check : table_.checks) {
    if (std::ranges::count(work.checks, check.name) == 0) continue;
    ErrorReport violation =
        Violation(sqlstate::kCheckViolation,
                  absl::StrCat("check constraint \"", check.name, "\" of relation \"", table_.name,
                               "\" is violated by some row"));
    violation.constraint = check.name;
    ASSIGN_OR_RETURN(ExpressionPtr bound,
                     BindTableExpression(*context_.after, check.condition, &table_, kBooleanType));
    conditions_.push_back({std::move(bound), std::move(violation)});
  }
  return work.domains ? BindDomains() : absl::OkStatus();
}

absl::Status TableJob::BindDomains() {
  for (size_t i = 0; i < table_.columns.size(); ++i) {
    const Column& column = table_.columns[i];
    if (column.hidden || !HasDomainChecks(column.type)) continue;
    ASSIGN_OR_RETURN(domain_checks_.emplace_back(), BindStoredDomains(*context_.after, column, i));
  }
  return absl::OkStatus();
}

absl::Status TableJob::BindIndexes(const RowWork& work) {
  for (const Index& index : table_.indexes) {
    if (!rewrite_ && std::ranges::count(work.fill, index.id) == 0) continue;
    RETURN_IF_ERROR(CheckKeysAreCurrent(table_, index));
    ASSIGN_OR_RETURN(
        std::shared_ptr<const SessionFacts> session,
        context_.session_for ? context_.session_for(table_, &index) : context_.session);
    ASSIGN_OR_RETURN(IndexRows rows,
                     IndexRows::Make(*context_.after, table_, index, session.get()));
    outputs_.push_back(
        {&index, std::move(session), std::move(rows), IndexCodec(*context_.after, table_, index)});
  }
  return absl::OkStatus();
}

void TableJob::FinishBinding() {
  self_contained_ = DependsOnlyOnRows();
  if (self_contained_) {
    for (Output& output : outputs_) output.rows.BeginRun(/*session=*/nullptr);
  }
  const bool reads_all = rewrite_ || bound_ || !conditions_.empty() || !domain_checks_.empty();
  std::vector<size_t> unused;
  for (size_t column = 0; column < source_.columns.size(); ++column) {
    const bool is_dropped =
        rewrite_ && new_values_.empty() && !table_.FindColumn(source_.columns[column].id);
    if (!reads_all && !NeedsColumn(column)) {
      unused.push_back(column);
    } else if (!is_dropped && !source_.columns[column].is_index_expression()) {
      read_.push_back(column);
    }
  }
  rows_.Omit(unused);
}

// A ledger and the entries of an inverted index contain the stored keys of the rows.
std::optional<RowJob::Columns> TableJob::columns() const {
  const auto is_inverted = [](const Output& output) { return output.index->inverted; };
  if (!ledger_.empty() || (!rewrite_ && std::ranges::any_of(outputs_, is_inverted)))
    return std::nullopt;
  return Columns{&source_catalog_, &source_, read_};
}

bool TableJob::DependsOnlyOnRows() const {
  std::vector<ExpressionPtr> all = domain_checks_;
  for (const Computed& computed : new_values_) all.push_back(computed.value);
  for (const Computed& computed : generated_) all.push_back(computed.value);
  for (const Condition& condition : conditions_) all.push_back(condition.expression);
  for (const Output& output : outputs_) {
    const IndexRules& rules = output.rows.rules();
    if (rules.predicate != nullptr) all.push_back(rules.predicate);
    for (const ComputedColumn& key : rules.expressions) all.push_back(key.value);
  }
  return !bound_ && std::ranges::all_of(all, [](const ExpressionPtr& expression) {
    return IsPortable(*expression) && !Waits(*expression);
  });
}

// For a job that only fills indexes and checks NOT NULL.
bool TableJob::NeedsColumn(size_t column) const {
  const auto is_key_of = [column](const Index& index) {
    return std::ranges::count(index.columns, column, &IndexColumn::column) > 0;
  };
  return is_key_of(table_.primary()) || std::ranges::count(not_null_, column) > 0 ||
         std::ranges::any_of(outputs_, [&](const Output& output) {
           return is_key_of(*output.index) || output.rows.Reads(column) ||
                  output.codec.Covers({column});
         });
}

std::vector<IndexId> TableJob::outputs() const {
  std::vector<IndexId> ids;
  ids.reserve(outputs_.size());
  for (const Output& output : outputs_) ids.push_back(output.index->id);
  return ids;
}

// --- From rows to entries ---

Task<absl::StatusOr<RowJob::Entries>> TableJob::Add(RowAccess*, std::vector<txn::ScannedRow> rows) {
  Entries entries;
  entries.reserve(rows.size() * outputs_.size());
  size_t taken = 0;
  const auto next = [&](SourceRow* row) -> absl::StatusOr<bool> {
    while (taken < rows.size()) {
      txn::ScannedRow& stored = rows[taken++];
      ASSIGN_OR_RETURN(std::optional<Row> values, rows_.Decode(stored));
      if (!values) continue;
      *row = {*std::move(values), std::move(stored.key)};
      return true;
    }
    return false;
  };
  const auto keep = [&entries](Entry&& entry) { entries.push_back(std::move(entry)); };
  CO_RETURN_IF_ERROR(co_await Derive(std::ref(next), keep));
  co_return entries;
}

Task<absl::Status> TableJob::AddColumns(ColumnBatch* rows, EntryList* entries) {
  auto taken = rows->selected.begin();
  const auto next = [&](SourceRow* row) -> absl::StatusOr<bool> {
    if (taken == rows->selected.end() || entries->bytes() >= kDerivedBytesMax) return false;
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    row->values.resize(source_.columns.size());
    for (size_t i = 0; i < read_.size(); ++i) row->values[read_[i]] = rows->columns[i]->At(*taken);
    ++taken;
    return true;
  };
  const auto keep = [entries](const Entry& entry) { entries->Add(entry); };
  CO_RETURN_IF_ERROR(co_await Derive(std::ref(next), keep));
  rows->selected.erase(rows->selected.begin(), taken);
  co_return absl::OkStatus();
}

Task<absl::Status> TableJob::Derive(NextRow next, EntrySink sink) {
  SourceRow old;
  Entry entry;
  Row rewritten(rewrite_ ? table_.columns.size() : 0);
  Row* const row = rewrite_ ? &rewritten : &old.values;
  while (true) {
    CO_ASSIGN_OR_RETURN(const bool found, next(&old));
    if (!found) co_return absl::OkStatus();
    if (rewrite_) KeepValues(&old.values, row);
    if (!new_values_.empty() || !generated_.empty())
      CO_RETURN_IF_ERROR(co_await ComputeValues(&old.values, row));
    if (!not_null_.empty()) CO_RETURN_IF_ERROR(CheckNotNull(*row));
    if (bound_) CO_RETURN_IF_ERROR(co_await CheckBound(row));
    for (const ExpressionPtr& checked : domain_checks_) {
      Evaluator check(*checked, On(row));
      if (!check.Run()) co_await check.Finish();
      CO_RETURN_IF_ERROR(check.TakeValue().status());
    }
    for (const Condition& condition : conditions_) {
      Evaluator check(*condition.expression, On(row));
      if (!check.Run()) co_await check.Finish();
      CO_ASSIGN_OR_RETURN(const Datum satisfied, check.TakeValue());
      if (!satisfied.is_null() && !satisfied.boolean()) co_return SqlError(condition.violation);
    }
    for (Output& output : outputs_) {
      if (!output.rows.waits()) continue;
      CO_RETURN_IF_ERROR(
          co_await output.rows.Learn(IndexRows::kToWrite, std::vector<const Row*>(1, row)));
    }
    CO_RETURN_IF_ERROR(Guarded([&] { return AddEntries(old.key, row, &entry, sink); }));
  }
}

void TableJob::KeepValues(Row* old, Row* row) const {
  for (size_t i = 0; i < row->size(); ++i) {
    if (!old_positions_[i]) {
      (*row)[i] = table_.columns[i].missing;
    } else if (new_values_.empty()) {
      (*row)[i] = std::move((*old)[*old_positions_[i]]);
    } else {
      (*row)[i] = (*old)[*old_positions_[i]];
    }
  }
}

Task<absl::Status> TableJob::ComputeValues(const Row* old, Row* row) const {
  for (const Computed& computed : new_values_) {
    Evaluator value(*computed.value, On(old));
    if (!value.Run()) co_await value.Finish();
    CO_ASSIGN_OR_RETURN((*row)[computed.column], value.TakeValue());
  }
  for (const Computed& computed : generated_) {
    Evaluator value(*computed.value, On(row));
    if (!value.Run()) co_await value.Finish();
    CO_ASSIGN_OR_RETURN((*row)[computed.column], value.TakeValue());
  }
  co_return absl::OkStatus();
}

absl::Status TableJob::CheckNotNull(const Row& row) const {
  for (const size_t position : not_null_) {
    if (!row[position].is_null()) continue;
    const std::string& column = table_.columns[position].name;
    ErrorReport violation = Violation(sqlstate::kNotNullViolation,
                                      absl::StrCat("column \"", column, "\" of relation \"",
                                                   table_.name, "\" contains null values"));
    violation.column = column;
    return SqlError(std::move(violation));
  }
  return absl::OkStatus();
}

Task<absl::Status> TableJob::CheckBound(const Row* row) const {
  CO_ASSIGN_OR_RETURN(const bool holds, co_await bound_->AwaitHolds(row, On(row).session));
  if (holds) co_return absl::OkStatus();
  co_return SqlError(Violation(
      sqlstate::kCheckViolation,
      is_narrowed_default_ ? absl::StrCat("updated partition constraint for default partition \"",
                                          table_.name, "\" would be violated by some row")
                           : absl::StrCat("partition constraint of relation \"", table_.name,
                                          "\" is violated by some row")));
}

// Returns RowJob::Entry::unique_bytes for the index of a primary key or a unique constraint.
size_t UniqueBytesOf(const Index& index, const IndexCodec& codec, const Row& row,
                     const txn::Key& key) {
  const auto is_null = [&row](const IndexColumn& one) { return row[one.column].is_null(); };
  if (!index.nulls_not_distinct && std::ranges::any_of(index.columns, is_null)) return 0;
  if (index.unique) return key.size();
  Row values;
  for (const IndexColumn& one : index.columns) values.push_back(row[one.column]);
  return codec.WithPrefix(values).start.size();
}

absl::Status TableJob::AddEntries(const txn::Key& source, Row* row, Entry* entry,
                                  const EntrySink& sink) const {
  std::string listed;
  for (const auto& [index, session, index_rows, codec] : outputs_) {
    ASSIGN_OR_RETURN(const bool included, index_rows.Complete(row));
    if (!included) continue;
    if (index->inverted) {
      // A rewrite moves the row to its first output, the new primary index.
      const txn::Key row_key = rewrite_ ? outputs_.front().codec.KeyOf(*row) : source;
      std::string value;
      for (txn::Key& key : InvertedIndex(table_, *index).KeysOf(*row, row_key, &value)) {
        if (!ledger_.empty()) storage::AppendBytes(key, &listed);
        sink({.stored = {std::move(key), value}});
      }
      RETURN_IF_ERROR(runtime::CheckInterrupt());
      continue;
    }
    codec.EncodeInto(*row, &entry->stored);
    const txn::Key& key = entry->stored.key;
    if (!ledger_.empty()) storage::AppendBytes(key, &listed);
    entry->unique_bytes = index->is_key() ? UniqueBytesOf(*index, codec, *row, key) : 0;
    sink(std::move(*entry));
  }
  if (!ledger_.empty()) sink({.stored = {ledger_ + source, std::move(listed)}});
  return absl::OkStatus();
}

// --- Writing and retracting ---

Task<absl::Status> TableJob::Store(RowAccess* target, const Entries* entries) const {
  std::vector<const Entry*> unique;
  std::vector<txn::Key> keys;
  std::set<absl::string_view> seen;
  for (const Entry& entry : *entries) {
    if (entry.unique_bytes < entry.stored.key.size()) continue;
    if (!seen.insert(entry.stored.key).second) co_return Duplicate(entry);
    unique.push_back(&entry);
    keys.push_back(entry.stored.key);
  }
  if (!keys.empty()) {
    CO_ASSIGN_OR_RETURN(const txn::Values taken,
                        co_await target->Get(std::move(keys), RowLock::kExclusive));
    for (size_t i = 0; i < unique.size(); ++i) {
      if (taken[i]) co_return Duplicate(*unique[i]);
    }
  }
  for (const Entry& entry : *entries) {
    if (entry.unique_bytes > 0 && entry.unique_bytes < entry.stored.key.size()) {
      const txn::ScanQuery query{
          .range = storage::PrefixRange(entry.stored.key.substr(0, entry.unique_bytes)),
          .rows_max = 1};
      CO_ASSIGN_OR_RETURN(const txn::ScanPage equals,
                          co_await target->Scan(query, RowLock::kExclusive));
      if (!equals.rows.empty()) co_return Duplicate(entry);
    }
    CO_RETURN_IF_ERROR(target->Put(entry.stored.key, entry.stored.value));
  }
  co_return co_await CheckExclusions(target, entries);
}

// `entries` are stored. Those of other steps are found as they would be by a writer.
Task<absl::Status> TableJob::CheckExclusions(RowAccess* target, const Entries* entries) const {
  for (const Output& output : outputs_) {
    if (!output.index->excludes()) continue;
    const txn::KeyRange all = output.codec.All();
    for (size_t next = 0; next < entries->size();) {
      Batch batch;
      for (; next < entries->size() && batch.size() < kBatchRows; ++next) {
        const StoredRow& entry = (*entries)[next].stored;
        if (all.Contains(entry.key)) batch.push_back(AsEntryRow(entry));
      }
      const CheckContext check{.rows = target, .catalog = context_.after.get()};
      CO_ASSIGN_OR_RETURN(const Batch conflicts,
                          co_await ExcludedEntries(check, &table_, output.index, std::move(batch)));
      if (conflicts.empty()) continue;
      co_return ExclusionViolation(*context_.after, table_, *output.index, conflicts.front(),
                                   context_.session->format(), /*building=*/true);
    }
  }
  co_return absl::OkStatus();
}

Task<absl::StatusOr<std::vector<txn::Key>>> TableJob::Retract(RowAccess* source,
                                                              std::vector<txn::ScannedRow> rows) {
  if (!ledger_.empty()) co_return co_await ReadLedger(source, std::move(rows));
  CO_ASSIGN_OR_RETURN(Entries entries, co_await Add(source, std::move(rows)));
  std::vector<txn::Key> keys;
  for (Entry& entry : entries) keys.push_back(std::move(entry.stored.key));
  co_return keys;
}

// Returns the keys of the rows' ledger records, and the keys that these list.
Task<absl::StatusOr<std::vector<txn::Key>>> TableJob::ReadLedger(
    RowAccess* source, std::vector<txn::ScannedRow> rows) const {
  std::vector<txn::Key> keys;
  keys.reserve(rows.size());
  for (const txn::ScannedRow& row : rows) keys.push_back(ledger_ + row.key);
  CO_ASSIGN_OR_RETURN(const txn::Values lists, co_await source->Get(keys, RowLock::kShared));
  for (const std::optional<std::string>& list : lists) {
    if (!list) continue;
    storage::Decoder record(*list);
    while (!record.at_end() && !record.failed()) keys.emplace_back(record.TakeBytes());
    CO_RETURN_IF_ERROR(record.Finish("the ledger of a rewrite"));
  }
  co_return keys;
}

// --- Errors ---

ErrorReport TableJob::Violation(const char* sqlstate, std::string message) const {
  ErrorReport report{.sqlstate = sqlstate, .message = std::move(message), .table = table_.name};
  report.schema = table_.schema;
  return report;
}

absl::Status TableJob::Duplicate(const Entry& entry) const {
  const auto output = std::ranges::find_if(
      outputs_, [&entry](const Output& one) { return one.codec.Has(entry.stored.key); });
  if (output == outputs_.end()) return RowJob::Duplicate(entry);
  const Index& index = *output->index;
  const IndexCodec& codec = output->codec;
  std::vector<std::string> names;
  std::vector<std::string> values;
  for (const IndexColumn& key : index.columns) {
    const Column& column = table_.columns[key.column];
    ASSIGN_OR_RETURN(const std::optional<Row> value,
                     codec.Decode(entry.stored.key, entry.stored.value, {key.column}));
    if (!value) return InternalError("an entry does not belong to its index");
    names.push_back(IndexColumnLabel(*context_.after, table_, key.column));
    values.push_back(value->front().is_null()
                         ? "null"
                         : ToText(column.type, value->front(), context_.session->format()));
  }
  ErrorReport report =
      Violation(sqlstate::kUniqueViolation,
                absl::StrCat("could not create unique index \"", index.name, "\""));
  report.detail = absl::StrCat("Key (", absl::StrJoin(names, ", "), ")=(",
                               absl::StrJoin(values, ", "), ") is duplicated.");
  report.constraint = index.name;
  return SqlError(std::move(report));
}

}  // namespace

absl::StatusOr<ExpressionPtr> BindStoredDomains(const Catalog& catalog, const Column& column,
                                                size_t slot) {
  ParameterTypes no_parameters;
  Resolver resolver(&no_parameters, &catalog);
  resolver.set_check_binder(
      [&catalog](uint32_t domain, const std::string& name,
                 const ExpressionPtr& value) -> absl::StatusOr<ExpressionPtr> {
        const Table* const object = catalog.FindTable(TableId(domain));
        const auto holds = [&name](const Check& one) { return one.name == name && one.validated; };
        if (object == nullptr || std::ranges::none_of(object->checks, holds))
          return MakeConstant(kBooleanType, Datum(true));
        return BindDomainCheck(catalog, domain, name, value);
      });
  return resolver.WithDomainChecks(MakeColumnRef(column.type, slot, column.name));
}

absl::StatusOr<std::unique_ptr<RowJob>> MakeTableJob(const RowWork& work,
                                                     const RowJobContext& context) {
  if (!work.rewrite && work.fill.empty() && work.not_null.empty() && work.checks.empty() &&
      work.conditions.empty() && !work.domains && work.bound == RowWork::Bound::kValid) {
    return nullptr;
  }
  auto job = std::make_unique<TableJob>(work, context);
  if (work.rewrite) RETURN_IF_ERROR(job->BindRewrite(work));
  RETURN_IF_ERROR(job->BindConstraints(work));
  RETURN_IF_ERROR(job->BindIndexes(work));
  job->FinishBinding();
  return job;
}

}  // namespace sql

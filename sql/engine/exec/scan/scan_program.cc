#include "sql/engine/exec/scan/scan_program.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/records/catalog_records.h"
#include "sql/engine/exec/key_table.h"
#include "sql/engine/exec/scan/block_columns.h"
#include "sql/engine/exec/scan/column_pack.h"
#include "sql/engine/exec/scan/entry_bounds.h"
#include "sql/engine/exec/scan/family_pass.h"
#include "sql/engine/exec/scan/probe_table.h"
#include "sql/engine/exec/scan/program_coding.h"
#include "sql/engine/exec/scan/scan_passes.h"
#include "sql/engine/exec/step.h"
#include "sql/engine/exec/usage_tally.h"
#include "sql/engine/expression/batches/batch_node.h"
#include "sql/engine/expression/function_library.h"
#include "sql/engine/expression/shared_operands.h"
#include "sql/engine/plan/attribute.h"
#include "sql/engine/plan/conditions/term_order.h"
#include "sql/engine/types/internal_error.h"

namespace sql {
namespace {

// What a program of level 2 does besides.
constexpr char kTallies = 1;
constexpr char kSamples = 2;
// A program of level 3 has this byte there, and then one with the flags below.
constexpr char kExtended = 3;
constexpr uint8_t kFlagTallies = 1;
constexpr uint8_t kFlagLargePages = 2;
constexpr uint8_t kFlagByColumn = 4;
constexpr uint8_t kFlagParent = 8;
constexpr uint8_t kFlagUnsummed = 16;

// Joins that make more rows of one row make a program costly.
constexpr size_t kCheapFanOutMax = 8;

absl::Status InvalidProgram() { return absl::DataLossError("invalid scan program"); }

// Builds the smallest catalog that IndexCodec needs: the table and those it is interleaved in.
std::shared_ptr<const Catalog> CatalogOf(const Catalog& catalog, const Table* table) {
  CatalogChanges tables;
  while (table != nullptr) {
    const std::shared_ptr<const Object>& found = catalog.Share(table->id);
    if (found == nullptr) {
      BrokenInvariant("a plan reads a table of another catalog");
      break;
    }
    tables[table->id] = found;
    table = table->interleave_in ? catalog.FindTable(*table->interleave_in) : nullptr;
  }
  return std::make_shared<const Catalog>(catalog.version(), ObjectSet().With(tables));
}

// Whether the catalog has all tables that IndexCodec looks for.
bool HasAncestors(const Catalog& catalog, const Table& table, const Index& index) {
  size_t depth = 0;
  for (const Table* child = &table; child->interleave_in; ++depth) {
    child = catalog.FindTable(*child->interleave_in);
    if (child == nullptr || child->indexes.empty() || depth == catalog.tables().size())
      return false;
  }
  return index.interleave_depth <= depth;
}

// Replaces variables and parameters with their values, so that expressions can run elsewhere.
class Fixer {
 public:
  explicit Fixer(const ExecutionContext* context) : context_(*context) {}

  ExpressionPtr operator()(const ExpressionPtr& expression) {
    if (expression == nullptr) return nullptr;
    ExpressionPtr fixed = Rewrite(expression, [&](const ExpressionPtr& part) -> ExpressionPtr {
      const auto* const variable = As<VariableRef>(part);
      if (variable == nullptr) return nullptr;
      return MakeConstant(part->type, context_.variables[variable->index]);
    });
    // The coding has no shared operands.
    fixed = WithSmallOperandsCopied(FoldForRun(fixed, On(&context_, nullptr)));
    portable_ = portable_ && IsPortable(*fixed);
    return fixed;
  }
  void Fix(std::vector<ExpressionPtr>* expressions) {
    for (ExpressionPtr& expression : *expressions) expression = (*this)(expression);
  }

  bool portable() const { return portable_; }

 private:
  const ExecutionContext& context_;
  bool portable_ = true;
};

bool AlwaysHolds(const ExpressionPtr& filter) {
  if (filter == nullptr) return true;
  const auto* const constant = As<Constant>(filter);
  return constant != nullptr && constant->value.kind() == Datum::Kind::kBoolean &&
         constant->value.boolean();
}

// Returns the position of `column` in `columns`, and appends it if necessary.
size_t PlaceAmong(std::vector<size_t>* columns, size_t column) {
  const auto place = std::ranges::find(*columns, column) - columns->begin();
  if (place == std::ssize(*columns)) columns->push_back(column);
  return static_cast<size_t>(place);
}

// Rewrites an expression over the table columns `from` into one over `to`, which it extends.
ExpressionPtr OverColumns(const ExpressionPtr& expression, const std::vector<size_t>& from,
                          std::vector<size_t>* to) {
  return Rewrite(expression, [&](const ExpressionPtr& part) -> ExpressionPtr {
    const auto* const column = As<ColumnRef>(part);
    if (column == nullptr) return nullptr;
    return MakeColumnRef(part->type, PlaceAmong(to, from[column->slot]), column->name);
  });
}

// Whether the values are about as short in a column of a pack as in their entries.
bool PacksByColumn(const Column& column) {
  // An entry lacks the default, and the blanks of a char(n). A pack omits only the blanks of a text
  // that is short even if each character takes four bytes.
  constexpr size_t kDefaultBytesMax = 256;
  return RepresentationOf(column.type) < Datum::Kind::kArray && column.type.id != TypeId::kEnum &&
         4 * PaddedLengthOf(column.type) <= ColumnValues::kTextBytesMax &&
         column.missing.bytes() <= kDefaultBytesMax;
}

// Whether the expression, which may be null, calls a function that has no loop.
bool HasCallByRows(const ExpressionPtr& expression) {
  return expression != nullptr && AnyPart(*expression, [](const Expression& part) {
           if (const auto* const call = std::get_if<Call>(&part.node))
             return FindLoop(*call->function) == nullptr;
           const auto* const search = std::get_if<ArrayComparisonExpression>(&part.node);
           return search != nullptr && search->function->comparison == Comparison::kNone;
         });
}

// --- Lists ---

void Append(const std::vector<ExpressionPtr>& expressions, std::string* out) {
  storage::AppendVarint(expressions.size(), out);
  for (const ExpressionPtr& expression : expressions) AppendExpression(*expression, out);
}

absl::Status Take(storage::Decoder* in, std::vector<ExpressionPtr>* expressions) {
  const uint64_t count = in->TakeVarint();
  for (uint64_t i = 0; i < count; ++i) {
    ASSIGN_OR_RETURN(ExpressionPtr expression, TakeExpression(in));
    expressions->push_back(std::move(expression));
  }
  return absl::OkStatus();
}

// Represents an optional expression as a list of zero or one.
std::vector<ExpressionPtr> ListOf(const ExpressionPtr& expression) {
  if (expression == nullptr) return {};
  return {expression};
}
absl::Status Take(storage::Decoder* in, ExpressionPtr* expression) {
  std::vector<ExpressionPtr> some;
  RETURN_IF_ERROR(Take(in, &some));
  if (!some.empty()) *expression = some.front();
  return absl::OkStatus();
}

// No column may come twice.
absl::StatusOr<std::vector<size_t>> TakeColumnPositions(const Table& table, storage::Decoder* in) {
  std::vector<size_t> columns;
  std::vector<bool> taken(table.columns.size());
  for (uint64_t left = in->TakeVarint(); left > 0 && !in->failed(); --left) {
    const uint64_t column = in->TakeVarint();
    if (column >= taken.size() || taken[column]) return InvalidProgram();
    taken[column] = true;
    columns.push_back(column);
  }
  return columns;
}

absl::StatusOr<const Function*> FindAggregate(absl::string_view name,
                                              const std::vector<Type>& arguments) {
  for (const Function* const aggregate : CoreFunctions().Named("pg_catalog", name)) {
    if (aggregate->is_aggregate() && aggregate->arguments == arguments) return aggregate;
  }
  return InvalidProgram();
}

bool AreWithin(const std::vector<ExpressionPtr>& expressions, size_t width) {
  const std::vector<size_t> slots = SlotsReadBy(expressions);
  return slots.empty() || slots.back() < width;
}

// --- Steps ---

void AppendPassStep(const PassStep& step, std::string* out) {
  out->push_back(static_cast<char>(step.kind));
  Append(step.values, out);
  Append(ListOf(step.condition), out);
  if (step.is_join()) AppendColumns(step.table->rows(), out);
}

absl::StatusOr<PassStep> TakePassStep(storage::Decoder* in) {
  PassStep step{.kind = static_cast<PassStep::Kind>(in->TakeByte())};
  RETURN_IF_ERROR(Take(in, &step.values));
  RETURN_IF_ERROR(Take(in, &step.condition));
  if (step.kind > PassStep::Kind::kAnti ||
      (!step.is_join() && (step.kind == PassStep::Kind::kFilter) != (step.condition != nullptr))) {
    return InvalidProgram();
  }
  if (!step.is_join()) return step;
  ASSIGN_OR_RETURN(ColumnBatch rows, TakeColumns(in));
  if (rows.columns.size() < step.values.size()) return InvalidProgram();
  ASSIGN_OR_RETURN(step.table, ProbeTable::Make(TypesOf(step.values), std::move(rows)));
  return step;
}

// Whether the steps and the aggregation above them read only columns that their inputs have.
bool ReadOwnColumns(const std::vector<PassStep>& steps, const std::vector<ExpressionPtr>& by,
                    const std::vector<AggregateCallPlan>& calls, size_t width) {
  for (const PassStep& step : steps) {
    const size_t tested = width + (step.is_join() ? step.table->width() : 0);
    if (!AreWithin(step.values, width) || !AreWithin(ListOf(step.condition), tested)) return false;
    width = WidthAfter(step, width);
  }
  return AreWithin(by, width) && std::ranges::all_of(calls, [width](const AggregateCallPlan& call) {
           return AreWithin(call.arguments, width) && AreWithin(ListOf(call.filter), width);
         });
}

// Returns the slots of the first `count` columns of the primary key. It stops at a missing one.
std::vector<size_t> SlotsOfPrimaryKey(const Table& table, const std::vector<size_t>& columns,
                                      size_t count) {
  std::vector<size_t> slots;
  for (const IndexColumn& column : table.primary().columns) {
    const auto place = std::ranges::find(columns, column.column);
    if (slots.size() == count || place == columns.end()) break;
    slots.push_back(static_cast<size_t>(place - columns.begin()));
  }
  return slots;
}

void SetFilter(const ExpressionPtr& filter, PassRules* rules) {
  if (AlwaysHolds(filter)) return;
  rules->filter.emplace(filter);
  rules->bounds = TermsForBounds(filter);
  rules->filter_is_harmless = IsHarmless(filter);
}

bool WantsTallies(const ExecutionContext& context) {
  const UsageTally* const usage = context.links.usage;
  return context.figures != nullptr || (usage != nullptr && usage->asks_shards);
}

// The centroids of a vector index may take megabytes, and no pass needs them.
std::string EncodeWithoutCentroids(const Table& table) {
  if (std::ranges::none_of(table.indexes, &Index::of_vectors)) return EncodeDefinition(table);
  Table plain = table;
  for (Index& index : plain.indexes) index.centroids = nullptr;
  return EncodeDefinition(plain);
}

}  // namespace

struct ScanProgram::Prepared {
  Prepared(const Parts& parts, const IndexCodec* codec)
      : rules{.layout = EntryLayout(*parts.table, codec, parts.columns),
              .hints = parts.hints,
              .tallies = parts.tallies,
              .is_costly = IsCostly(parts)} {
    if (rules.layout.rows_max < kColumnBatchRows) rules.is_costly = true;
    SetFilter(parts.filter, &rules);
    if (!parts.sums) return;
    if (parts.by_column)
      rules.sums = parts.unsummed ? SumsForm::kUnsummedRows : SumsForm::kGroupsByColumn;
    groups.emplace(parts.by, parts.calls);
    const size_t parent_width = parts.parent ? parts.parent->columns.size() : 0;
    steps.emplace(parts.steps, parts.columns.size() + parent_width, groups->slots);
    if (parts.parent) PrepareFamily(parts, *parts.parent);
  }

  void PrepareFamily(const Parts& parts, const Parent& parent) {
    const Table& table = *parts.catalog->FindTable(*parts.table->interleave_in);
    const size_t count = table.primary().columns.size();
    parent_keys.emplace(*parts.catalog, table, *parts.table);
    family.emplace(FamilyRules{
        .keys = *parent_keys,
        .parent = {.layout = EntryLayout(table, &parent_keys->parent_codec(), parent.columns),
                   .hints = no_hints,
                   .is_costly = HasCallByRows(parent.filter)},
        .parent_key_slots = SlotsOfPrimaryKey(table, parent.columns, count),
        .child_key_slots = SlotsOfPrimaryKey(*parts.table, parts.columns, count),
        .parent_is_left = parent.is_left,
        .takes_strays = parent.takes_strays});
    SetFilter(parent.filter, &family->parent);
  }

  static bool IsCostly(const Parts& parts) {
    const auto any = [](const std::vector<ExpressionPtr>& list, const ExpressionPtr& condition) {
      return std::ranges::any_of(list, HasCallByRows) || HasCallByRows(condition);
    };
    const auto in_call = [&](const auto& call) { return any(call.arguments, call.filter); };
    const auto in_step = [&](const auto& step) { return any(step.values, step.condition); };
    return any(parts.by, parts.filter) || std::ranges::any_of(parts.calls, in_call) ||
           std::ranges::any_of(parts.steps, in_step) || FanOutOf(parts.steps) > kCheapFanOutMax;
  }

  PassRules rules;
  // These two are set for sums.
  std::optional<GroupRules> groups;
  std::optional<PassSteps> steps;
  // These are for a join with the parent.
  const ScanHints no_hints;
  std::optional<ParentKeys> parent_keys;
  std::optional<FamilyRules> family;
};

ScanProgram::ScanProgram(Parts parts)
    : parts_(std::move(parts)),
      codec_(*parts_.catalog, *parts_.table, *parts_.index),
      prepared_(std::make_unique<const Prepared>(parts_, &codec_)) {}

ScanProgram::~ScanProgram() = default;

txn::RowProgramPtr ScanProgram::Make(const ScanPlan& scan, const ExecutionContext& context) {
  Fixer fix(&context);
  Parts parts{.catalog = nullptr, .filter = fix(scan.filter)};
  if (!fix.portable()) return nullptr;
  parts.tallies = WantsTallies(context);
  return MakeFilter(scan, *context.catalog, std::move(parts));
}

ScanProgram::Packing ScanProgram::MakePacking(const ScanPlan& scan, ScanHints hints, bool reads_all,
                                              const ExecutionContext& context) {
  Fixer fix(&context);
  ExpressionPtr filter = fix(scan.filter);
  if (filter == nullptr || !fix.portable()) filter = MakeConstant(kBooleanType, Datum(true));
  if (!fix.portable()) hints.top.reset();
  Parts parts{
      .catalog = nullptr, .filter = std::move(filter), .packs = true, .hints = std::move(hints)};
  parts.tallies = WantsTallies(context);
  if (context.scans_by_column) {
    const auto suits = [&](size_t column) { return PacksByColumn(scan.table->columns[column]); };
    parts.is_extended = true;
    parts.large_pages = reads_all;
    parts.by_column = !parts.hints.top && std::ranges::all_of(scan.columns, suits);
    if (parts.by_column) parts.columns = scan.columns;
  }
  return {MakeFilter(scan, *context.catalog, std::move(parts)), fix.portable()};
}

txn::RowProgramPtr ScanProgram::MakeFilter(const ScanPlan& scan, const Catalog& catalog,
                                           Parts parts) {
  // Add the columns that the filter and the hints use.
  parts.filter = Fold(OverColumns(parts.filter, scan.columns, &parts.columns));
  for (size_t* const slot : parts.hints.Slots())
    *slot = PlaceAmong(&parts.columns, scan.columns[*slot]);
  parts.catalog = CatalogOf(catalog, scan.table);
  parts.table = scan.table;
  parts.index = scan.index;
  return txn::RowProgramPtr(new ScanProgram(std::move(parts)));
}

txn::RowProgramPtr ScanProgram::Make(const AggregatePlan& sums, const ShardWork& work,
                                     const ExecutionContext& context) {
  const ScanPlan& scan = *work.scan;
  Fixer fix(&context);
  Parts parts{.catalog = nullptr,
              .table = scan.table,
              .index = scan.index,
              .columns = scan.columns,
              .filter = fix(scan.filter),
              .sums = true,
              .by = sums.groups,
              .calls = sums.aggregates,
              .hints = work.hints,
              .tallies = WantsTallies(context),
              .is_extended = context.scans_by_column || !work.steps.empty(),
              .by_column = context.scans_by_column,
              .steps = work.steps};
  for (PassStep& step : parts.steps) {
    fix.Fix(&step.values);
    step.condition = fix(step.condition);
  }
  fix.Fix(&parts.by);
  for (AggregateCallPlan& call : parts.calls) {
    fix.Fix(&call.arguments);
    call.filter = fix(call.filter);
  }
  if (work.family) {
    parts.parent = Parent{.columns = work.family->parent->columns,
                          .filter = fix(work.family->parent->filter),
                          .is_left = work.family->parent_is_left};
  }
  if (!fix.portable()) return nullptr;
  parts.catalog = CatalogOf(*context.catalog, scan.table);
  const std::shared_ptr<const ScanProgram> program(new ScanProgram(std::move(parts)));
  // A pass keeps many parents, so they must not be much larger than their entries.
  const std::optional<FamilyRules>& family = program->prepared_->family;
  return family && family->parent.layout.rows_max < kColumnBatchRows ? nullptr : program;
}

txn::RowProgramPtr ScanProgram::ForStrays(const txn::RowProgram& program) {
  Parts parts = static_cast<const ScanProgram&>(program).parts_;
  parts.parent->takes_strays = true;
  parts.tallies = false;  // The shards have counted these rows.
  return txn::RowProgramPtr(new ScanProgram(std::move(parts)));
}

txn::RowProgramPtr ScanProgram::WithoutSums(const txn::RowProgram& program,
                                            const std::vector<size_t>& slots) {
  Parts parts = static_cast<const ScanProgram&>(program).parts_;
  parts.unsummed = true;
  parts.steps.resize(parts.parent ? 1 : 0);
  parts.calls.clear();
  parts.by.clear();
  // The keys only name the columns. Nothing computes them, so they need no type.
  for (const size_t slot : slots) parts.by.push_back(MakeColumnRef(Type(), slot, ""));
  return txn::RowProgramPtr(new ScanProgram(std::move(parts)));
}

bool ScanProgram::IsCostly(const txn::RowProgram& program) {
  return static_cast<const ScanProgram&>(program).prepared_->rules.is_costly;
}

txn::RowProgramPtr ScanProgram::MakeSampling(const Catalog& catalog, const Table& table,
                                             uint64_t hash_max) {
  Parts parts{.catalog = CatalogOf(catalog, &table),
              .table = &table,
              .index = &table.primary(),
              .filter = MakeConstant(kBooleanType, Datum(true)),
              .sample_hash_max = hash_max};
  for (size_t i = 0; i < table.columns.size(); ++i) parts.columns.push_back(i);
  return txn::RowProgramPtr(new ScanProgram(std::move(parts)));
}

ScanPassPtr ScanProgram::Begin() const {
  const PassRules* const rules = &prepared_->rules;
  if (parts_.sample_hash_max) return BeginSampling(rules, *parts_.sample_hash_max);
  if (prepared_->family)
    return BeginFamilySumming(&*prepared_->family, rules, &*prepared_->steps, &*prepared_->groups);
  if (parts_.sums)
    return std::make_unique<SummingPass>(rules, &*prepared_->steps, &*prepared_->groups);
  return parts_.packs ? BeginPacking(rules, parts_.by_column) : BeginFiltering(rules);
}

// --- Serialization ---

std::string ScanProgram::ToBytes() const {
  std::string out;
  storage::AppendVarint(parts_.catalog->tables().size(), &out);
  for (const auto* table : parts_.catalog->tables()) {
    storage::AppendBytes(EncodeWithoutCentroids(*table), &out);
  }
  storage::AppendVarint(parts_.table->id.value(), &out);
  storage::AppendVarint(parts_.index->id.value(), &out);
  storage::AppendVarint(parts_.columns.size(), &out);
  for (const size_t column : parts_.columns) storage::AppendVarint(column, &out);
  Append(ListOf(parts_.filter), &out);
  out.push_back(parts_.sums ? 1 : 0);
  // Hints take the place of the grouping keys, where a release without hints ignores them.
  const std::string hints = parts_.hints.ToBytes(/*with_bounds=*/parts_.is_extended);
  Append(parts_.packs ? ListOf(MakeConstant({TypeId::kBytea}, Datum(hints))) : parts_.by, &out);
  storage::AppendVarint(parts_.calls.size(), &out);
  for (const AggregateCallPlan& call : parts_.calls) {
    storage::AppendBytes(call.aggregate->name, &out);
    storage::AppendVarint(call.aggregate->arguments.size(), &out);
    for (const Type& argument : call.aggregate->arguments) AppendType(argument, &out);
    Append(call.arguments, &out);
    Append(ListOf(call.filter), &out);
  }
  // The programs of level 1 end here.
  if (parts_.is_extended) {
    out.push_back(kExtended);
    out.push_back(static_cast<char>(
        (parts_.tallies ? kFlagTallies : 0) | (parts_.large_pages ? kFlagLargePages : 0) |
        (parts_.by_column ? kFlagByColumn : 0) | (parts_.parent ? kFlagParent : 0) |
        (parts_.unsummed ? kFlagUnsummed : 0)));
    if (!parts_.sums) return out;
    storage::AppendBytes(hints, &out);
    storage::AppendVarint(parts_.steps.size(), &out);
    for (const PassStep& step : parts_.steps) AppendPassStep(step, &out);
    if (!parts_.parent) return out;
    out.push_back(parts_.parent->is_left ? 1 : 0);
    storage::AppendVarint(parts_.parent->columns.size(), &out);
    for (const size_t column : parts_.parent->columns) storage::AppendVarint(column, &out);
    Append(ListOf(parts_.parent->filter), &out);
    return out;
  }
  if (parts_.tallies || parts_.sample_hash_max) out.push_back(parts_.tallies ? kTallies : kSamples);
  if (parts_.sample_hash_max) storage::AppendFixed64(*parts_.sample_hash_max, &out);
  return out;
}

absl::StatusOr<ScanProgram::Parts> ScanProgram::ReadParts(absl::string_view bytes) {
  storage::Decoder in(bytes);
  std::vector<std::shared_ptr<const Table>> tables;
  for (uint64_t left = in.TakeVarint(); left > 0 && !in.failed(); --left) {
    ASSIGN_OR_RETURN(Table table, DecodeTable(in.TakeBytes()));
    tables.push_back(std::make_shared<const Table>(std::move(table)));
  }
  Parts parts{.catalog = std::make_shared<const Catalog>(0, tables)};
  parts.table = parts.catalog->FindTable(TableId(in.TakeVarint()));
  if (parts.table == nullptr) return InvalidProgram();
  parts.index = parts.table->FindIndex(IndexId(static_cast<uint32_t>(in.TakeVarint())));
  if (parts.index == nullptr || !HasAncestors(*parts.catalog, *parts.table, *parts.index))
    return InvalidProgram();
  ASSIGN_OR_RETURN(parts.columns, TakeColumnPositions(*parts.table, &in));
  RETURN_IF_ERROR(Take(&in, &parts.filter));
  parts.sums = in.TakeByte() != 0;
  RETURN_IF_ERROR(Take(&in, &parts.by));
  if (!parts.sums && !parts.by.empty()) {
    const auto* const hints = As<Constant>(parts.by.front());
    if (hints == nullptr || hints->value.kind() != Datum::Kind::kText) return InvalidProgram();
    ASSIGN_OR_RETURN(parts.hints, ScanHints::Read(hints->value.text(), parts.columns.size()));
    parts.packs = true;
    parts.by.clear();
  }
  for (uint64_t left = in.TakeVarint(); left > 0 && !in.failed(); --left) {
    const absl::string_view name = in.TakeBytes();
    std::vector<Type> arguments;
    for (uint64_t more = in.TakeVarint(); more > 0 && !in.failed(); --more) {
      arguments.push_back(TakeType(&in));
    }
    AggregateCallPlan& call = parts.calls.emplace_back();
    ASSIGN_OR_RETURN(call.aggregate, FindAggregate(name, arguments));
    RETURN_IF_ERROR(Take(&in, &call.arguments));
    RETURN_IF_ERROR(Take(&in, &call.filter));
    if (call.arguments.size() != arguments.size()) return InvalidProgram();
  }
  if (!in.at_end()) RETURN_IF_ERROR(ReadExtras(&in, &parts));
  RETURN_IF_ERROR(in.Finish("a program of a scan"));
  const size_t width = parts.columns.size();
  const size_t parent_width = parts.parent ? parts.parent->columns.size() : 0;
  if (!AreWithin(ListOf(parts.filter), width) ||
      !ReadOwnColumns(parts.steps, parts.by, parts.calls, width + parent_width)) {
    return InvalidProgram();
  }
  return parts;
}

absl::Status ScanProgram::ReadExtras(storage::Decoder* in, Parts* parts) {
  const uint8_t extra = in->TakeByte();
  parts->tallies = extra == kTallies;
  if (extra == kTallies) return absl::OkStatus();
  if (extra == kSamples) {
    parts->sample_hash_max = in->TakeFixed64();
    return parts->columns.size() == parts->table->columns.size() ? absl::OkStatus()
                                                                 : InvalidProgram();
  }
  const uint8_t flags = in->TakeByte();
  if (extra != kExtended || flags >= 2 * kFlagUnsummed) return InvalidProgram();
  parts->is_extended = true;
  parts->tallies = (flags & kFlagTallies) != 0;
  parts->large_pages = (flags & kFlagLargePages) != 0;
  parts->by_column = (flags & kFlagByColumn) != 0;
  parts->unsummed = (flags & kFlagUnsummed) != 0;
  if (!parts->sums) return absl::OkStatus();
  ASSIGN_OR_RETURN(parts->hints, ScanHints::Read(in->TakeBytes(), parts->columns.size()));
  for (uint64_t left = in->TakeVarint(); left > 0 && !in->failed(); --left) {
    ASSIGN_OR_RETURN(parts->steps.emplace_back(), TakePassStep(in));
  }
  return (flags & kFlagParent) != 0 ? ReadParent(in, parts) : absl::OkStatus();
}

absl::Status ScanProgram::ReadParent(storage::Decoder* in, Parts* parts) {
  const Table* const table =
      parts->catalog->FindTable(parts->table->interleave_in.value_or(TableId()));
  if (table == nullptr || parts->index != &parts->table->primary() || parts->steps.empty())
    return InvalidProgram();
  Parent parent{.is_left = in->TakeByte() != 0};
  ASSIGN_OR_RETURN(parent.columns, TakeColumnPositions(*table, in));
  RETURN_IF_ERROR(Take(in, &parent.filter));
  const size_t count = table->primary().columns.size();
  if (!AreWithin(ListOf(parent.filter), parent.columns.size()) ||
      SlotsOfPrimaryKey(*table, parent.columns, count).size() != count ||
      SlotsOfPrimaryKey(*parts->table, parts->columns, count).size() != count) {
    return InvalidProgram();
  }
  parts->parent = std::move(parent);
  return absl::OkStatus();
}

absl::StatusOr<txn::RowProgramPtr> ScanProgram::Read(absl::string_view bytes) {
  if (!bytes.empty() && bytes.front() == EntryBounds::kMark) return EntryBounds::Read(bytes);
  return Guarded([&]() -> absl::StatusOr<txn::RowProgramPtr> {
    ASSIGN_OR_RETURN(Parts parts, ReadParts(bytes));
    if (!parts.sums && parts.filter == nullptr) return InvalidProgram();
    return txn::RowProgramPtr(new ScanProgram(std::move(parts)));
  });
}

}  // namespace sql

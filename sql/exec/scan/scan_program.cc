#include "sql/exec/scan/scan_program.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "runtime/status_macros.h"
#include "sql/catalog/catalog_records.h"
#include "sql/exec/scan/pretest.h"
#include "sql/exec/scan/program_coding.h"
#include "sql/exec/scan/scan_passes.h"
#include "sql/exec/step.h"
#include "sql/exec/usage_tally.h"
#include "sql/expression/function_library.h"
#include "sql/expression/shared_operands.h"
#include "sql/plan/attribute.h"
#include "sql/types/internal_error.h"

namespace sql {
namespace {

// What a program of level 2 does besides.
constexpr char kTallies = 1;
constexpr char kSamples = 2;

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

absl::StatusOr<const Function*> FindAggregate(absl::string_view name,
                                              const std::vector<Type>& arguments) {
  for (const Function* const aggregate : CoreFunctions().Named("pg_catalog", name)) {
    if (aggregate->is_aggregate() && aggregate->arguments == arguments) return aggregate;
  }
  return InvalidProgram();
}

bool WantsTallies(const ExecutionContext& context) {
  const UsageTally* const usage = context.rows != nullptr ? context.rows->usage() : nullptr;
  return context.figures != nullptr || (usage != nullptr && usage->asks_shards);
}

}  // namespace

ScanProgram::ScanProgram(Parts parts)
    : parts_(std::move(parts)),
      codec_(*parts_.catalog, *parts_.table, *parts_.index),
      decoder_(&codec_, parts_.columns) {}

txn::RowProgramPtr ScanProgram::Make(const ScanPlan& scan, const ExecutionContext& context) {
  Fixer fix(&context);
  Parts parts{.catalog = nullptr, .filter = fix(scan.filter)};
  if (!fix.portable()) return nullptr;
  parts.tallies = WantsTallies(context);
  return MakeFilter(scan, *context.catalog, std::move(parts));
}

ScanProgram::Packing ScanProgram::MakePacking(const ScanPlan& scan, ScanHints hints,
                                              const ExecutionContext& context) {
  Fixer fix(&context);
  ExpressionPtr filter = fix(scan.filter);
  if (filter == nullptr || !fix.portable()) filter = MakeConstant(kBooleanType, Datum(true));
  if (!fix.portable()) hints.top.reset();
  Parts parts{.catalog = nullptr, .filter = std::move(filter), .hints = std::move(hints)};
  parts.tallies = WantsTallies(context);
  return {MakeFilter(scan, *context.catalog, std::move(parts)), fix.portable()};
}

txn::RowProgramPtr ScanProgram::MakeFilter(const ScanPlan& scan, const Catalog& catalog,
                                           Parts parts) {
  // Decode only the columns that the filter and the hints use.
  parts.filter = Fold(OverColumns(parts.filter, scan.columns, &parts.columns));
  if (parts.hints) {
    for (size_t* const slot : parts.hints->Slots())
      *slot = PlaceAmong(&parts.columns, scan.columns[*slot]);
  }
  parts.catalog = CatalogOf(catalog, scan.table);
  parts.table = scan.table;
  parts.index = scan.index;
  return txn::RowProgramPtr(new ScanProgram(std::move(parts)));
}

txn::RowProgramPtr ScanProgram::Make(const AggregatePlan& sums, const ExecutionContext& context) {
  const auto& scan = std::get<ScanPlan>(sums.input->node);
  Fixer fix(&context);
  Parts parts{.catalog = nullptr,
              .table = scan.table,
              .index = scan.index,
              .columns = scan.columns,
              .filter = fix(scan.filter),
              .sums = true,
              .by = sums.groups,
              .calls = sums.aggregates,
              .tallies = WantsTallies(context)};
  fix.Fix(&parts.by);
  for (AggregateCallPlan& call : parts.calls) {
    fix.Fix(&call.arguments);
    call.filter = fix(call.filter);
  }
  if (!fix.portable()) return nullptr;
  parts.catalog = CatalogOf(*context.catalog, scan.table);
  return txn::RowProgramPtr(new ScanProgram(std::move(parts)));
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
  if (parts_.sample_hash_max)
    return BeginSampling(parts_.table, &codec_, &decoder_, *parts_.sample_hash_max);
  const Expression* const filter = AlwaysHolds(parts_.filter) ? nullptr : parts_.filter.get();
  const auto main_pass = [&](uint64_t* removed) {
    if (parts_.sums) return BeginSumming(&decoder_, filter, &parts_.by, &parts_.calls, removed);
    if (parts_.hints) return BeginPacking(&decoder_, filter, &*parts_.hints, removed);
    return BeginFiltering(&decoder_, filter, removed);
  };
  const auto begin = [&](uint64_t* removed) {
    return WithPretest(main_pass(removed), parts_.filter, *parts_.table, parts_.columns, &codec_,
                       removed);
  };
  return parts_.tallies ? BeginTallying(begin) : begin(nullptr);
}

// --- Serialization ---

std::string ScanProgram::ToBytes() const {
  std::string out;
  storage::AppendVarint(parts_.catalog->tables().size(), &out);
  for (const auto* table : parts_.catalog->tables()) {
    storage::AppendBytes(EncodeDefinition(*table), &out);
  }
  storage::AppendVarint(parts_.table->id.value(), &out);
  storage::AppendVarint(parts_.index->id.value(), &out);
  storage::AppendVarint(parts_.columns.size(), &out);
  for (const size_t column : parts_.columns) storage::AppendVarint(column, &out);
  Append(ListOf(parts_.filter), &out);
  out.push_back(parts_.sums ? 1 : 0);
  // Hints take the place of the grouping keys, where a release without hints ignores them.
  Append(parts_.hints ? ListOf(MakeConstant({TypeId::kBytea}, Datum(parts_.hints->ToBytes())))
                      : parts_.by,
         &out);
  storage::AppendVarint(parts_.calls.size(), &out);
  for (const AggregateCallPlan& call : parts_.calls) {
    storage::AppendBytes(call.aggregate->name, &out);
    storage::AppendVarint(call.aggregate->arguments.size(), &out);
    for (const Type& argument : call.aggregate->arguments) AppendType(argument, &out);
    Append(call.arguments, &out);
    Append(ListOf(call.filter), &out);
  }
  // The programs of level 1 end here.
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
  if (parts.index == nullptr) return InvalidProgram();
  for (uint64_t left = in.TakeVarint(); left > 0 && !in.failed(); --left) {
    parts.columns.push_back(in.TakeVarint());
    if (parts.columns.back() >= parts.table->columns.size()) return InvalidProgram();
  }
  RETURN_IF_ERROR(Take(&in, &parts.filter));
  parts.sums = in.TakeByte() != 0;
  RETURN_IF_ERROR(Take(&in, &parts.by));
  if (!parts.sums && !parts.by.empty()) {
    const auto* const hints = As<Constant>(parts.by.front());
    if (hints == nullptr || hints->value.kind() != Datum::Kind::kText) return InvalidProgram();
    ASSIGN_OR_RETURN(parts.hints, ScanHints::Read(hints->value.text(), parts.columns.size()));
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
  }
  if (!in.at_end()) {
    const uint8_t extra = in.TakeByte();
    if (extra != kTallies && extra != kSamples) return InvalidProgram();
    parts.tallies = extra == kTallies;
    if (extra == kSamples) parts.sample_hash_max = in.TakeFixed64();
    if (extra == kSamples && parts.columns.size() != parts.table->columns.size())
      return InvalidProgram();
  }
  RETURN_IF_ERROR(in.Finish("a program of a scan"));
  return parts;
}

absl::StatusOr<txn::RowProgramPtr> ScanProgram::Read(absl::string_view bytes) {
  ASSIGN_OR_RETURN(Parts parts, Guarded([&] { return ReadParts(bytes); }));
  if (!parts.sums && parts.filter == nullptr) return InvalidProgram();
  return txn::RowProgramPtr(new ScanProgram(std::move(parts)));
}

}  // namespace sql
